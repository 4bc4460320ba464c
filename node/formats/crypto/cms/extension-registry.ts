/**
 * Content ciphers that an extension has added (node/formats/extensions/extension.ts), beside those that the gateway knows by itself.
 * Added before the first mail; what is here is announced to partners, read, and sent to those whose list names nothing else.
 */
import type { Cipheriv, DecipherGCM } from 'node:crypto';
import type { AlgorithmIdentifier } from '#node/formats/crypto/asn1/algorithm-identifier.ts';

/** Parameters of the algorithm are the nonce as an OCTET STRING, as RFC 8103 §1.1 and RFC 3657 §3.1 have it. */
export interface AddedCipher {
  /** For people: `ChaCha20-Poly1305`. */
  readonly name: string;
  /** Dotted: `1.2.840.113549.1.9.16.3.18`. */
  readonly oid: string;
  readonly keyBytes: number;
  /** Of the initialisation vector, too. */
  readonly nonceBytes: number;
  /** With a tag of 16 octets (AuthEnvelopedData, RFC 5083); else in blocks of 16 octets, padded (RFC 5652 §6.3). */
  readonly authenticated: boolean;
  /** As `createCipheriv` of node:crypto gives it; `getAuthTag` only where there is a tag. */
  encrypt(key: Uint8Array, nonce: Uint8Array): Cipheriv;
  /** As `createDecipheriv`; `final` throws for a wrong tag or padding. `additionalData` only where there is a tag. */
  decrypt(key: Uint8Array, nonce: Uint8Array, additionalData: Uint8Array | null): DecipherGCM;
}

const byOid = new Map<string, AddedCipher>();

export const addCipher = (cipher: AddedCipher): void => void byOid.set(cipher.oid, cipher);

export const addedCipher = (oid: string): AddedCipher | null => byOid.get(oid) ?? null;

export const addedCiphers = (): readonly AddedCipher[] => [...byOid.values()];

// Profiles that an extension has added (node/formats/extensions/extension.ts).

const byName = new Map<string, readonly AlgorithmIdentifier[]>();

export const addProfile = (name: string, capabilities: readonly AlgorithmIdentifier[]): void =>
  void byName.set(name, capabilities);

export const addedProfile = (name: string): readonly AlgorithmIdentifier[] | null => byName.get(name) ?? null;

export const addedProfileNames = (): readonly string[] => [...byName.keys()];

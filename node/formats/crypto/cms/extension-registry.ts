/**
 * The content ciphers and algorithm profiles that extensions add (node/formats/extensions/extension.ts), registered before
 * the first message. The ciphers are announced to partners, accepted on receipt, and used for recipients that announce no
 * standard cipher.
 */
import type { Cipheriv, DecipherGCM } from 'node:crypto';
import type { AlgorithmIdentifier } from '#node/formats/crypto/asn1/algorithm-identifier.ts';

/** The algorithm's parameter is the nonce as an OCTET STRING, as in RFC 8103 §1.1 and RFC 3657 §3.1. */
export interface ExtensionCipher {
  /** The display name, such as `ChaCha20-Poly1305`. */
  readonly name: string;
  /** Dotted: `1.2.840.113549.1.9.16.3.18`. */
  readonly oid: string;
  readonly keyBytes: number;
  /** The length of the nonce or initialisation vector. */
  readonly nonceBytes: number;
  /** With a tag of 16 octets (AuthEnvelopedData, RFC 5083); else in blocks of 16 octets, padded (RFC 5652 §6.3). */
  readonly authenticated: boolean;
  /** Like `createCipheriv` from node:crypto. Only authenticated ciphers need `getAuthTag`. */
  encrypt(key: Uint8Array, nonce: Uint8Array): Cipheriv;
  /** Like `createDecipheriv`; `final` throws on a bad tag or padding. Only authenticated ciphers get `additionalData`. */
  decrypt(key: Uint8Array, nonce: Uint8Array, additionalData: Uint8Array | null): DecipherGCM;
}

const ciphersByOid = new Map<string, ExtensionCipher>();

export const addCipher = (cipher: ExtensionCipher): void => void ciphersByOid.set(cipher.oid, cipher);

export const findExtensionCipher = (oid: string): ExtensionCipher | null => ciphersByOid.get(oid) ?? null;

export const listExtensionCiphers = (): readonly ExtensionCipher[] => [...ciphersByOid.values()];

const profilesByName = new Map<string, readonly AlgorithmIdentifier[]>();

export const addProfile = (name: string, capabilities: readonly AlgorithmIdentifier[]): void =>
  void profilesByName.set(name, capabilities);

export const findExtensionProfile = (name: string): readonly AlgorithmIdentifier[] | null =>
  profilesByName.get(name) ?? null;

export const listExtensionProfileNames = (): readonly string[] => [...profilesByName.keys()];

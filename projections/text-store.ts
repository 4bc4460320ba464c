/**
 * Storage for the read models' large values: whole certificates and keys, which are needed one at a time. 100,000
 * external users take 150 MB.
 */
import type { Base64Url } from '#domain/kernel/canonical-json.ts';
import type { CertificateDetails, CertificateUsage } from '#domain/pki/certificates/certificate.ts';
import type { PartnerKeyDetails } from '#domain/pki/keys/partner-key.ts';

export interface TextStore {
  /** Stores unpadded base64url text and returns its handle. */
  put(text: string): number;
  get(handle: number): string;
  /** The state from which a later store can serve the same handles. Throws if the texts cannot be persisted. */
  save(): unknown;
  /** Replaces the contents with a saved state, or empties the store for null. Throws if the saved texts are gone. */
  restore(saved: unknown): void;
  /** An empty store that replaces this one. This one still serves its handles, but its file is unlinked. */
  createSuccessor(): TextStore;
}

export function createMemoryTextStore(): TextStore {
  let texts: string[] = [];
  return {
    put: (text) => texts.push(text) - 1,
    get: (handle) => texts[handle]!,
    save: () => texts,
    createSuccessor: createMemoryTextStore,
    restore(saved) {
      texts = [...((saved as readonly string[] | null) ?? [])];
    },
  };
}

/** Facts whose large value is read from a store on demand. Note that spreading (`...`) omits that value. */
export class StoredCertificate implements CertificateDetails {
  readonly sha256: string;
  readonly addresses: readonly string[];
  readonly subject: string;
  readonly issuer: string;
  readonly serial: string;
  readonly notBefore: number;
  readonly notAfter: number;
  readonly usages: readonly CertificateUsage[];
  readonly publicKeySha256: string;
  readonly keyId: string | null;
  readonly #texts: TextStore;
  readonly #handle: number;

  constructor(facts: Omit<CertificateDetails, 'der'>, texts: TextStore, handle: number) {
    this.sha256 = facts.sha256;
    this.addresses = facts.addresses;
    this.subject = facts.subject;
    this.issuer = facts.issuer;
    this.serial = facts.serial;
    this.notBefore = facts.notBefore;
    this.notAfter = facts.notAfter;
    this.usages = facts.usages;
    this.publicKeySha256 = facts.publicKeySha256;
    this.keyId = facts.keyId;
    this.#texts = texts;
    this.#handle = handle;
  }

  get der(): Base64Url {
    return this.#texts.get(this.#handle);
  }
}

export class StoredPartnerKey implements PartnerKeyDetails {
  readonly addresses: readonly string[];
  readonly userIds: readonly string[];
  readonly createdAt: number;
  readonly expiresAt: number | null;
  readonly usages: readonly ('sign' | 'encrypt')[];
  /** The handle of its public key in the text store. */
  readonly handle: number;
  readonly #texts: TextStore;

  constructor(facts: Omit<PartnerKeyDetails, 'publicKey'>, texts: TextStore, handle: number) {
    this.addresses = facts.addresses;
    this.userIds = facts.userIds;
    this.createdAt = facts.createdAt;
    this.expiresAt = facts.expiresAt;
    this.usages = facts.usages;
    this.handle = handle;
    this.#texts = texts;
  }

  get publicKey(): Base64Url {
    return this.#texts.get(this.handle);
  }
}

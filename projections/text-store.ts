/**
 * Where the long texts of read models lie: whole certificates and keys, which are wanted one at a time. A house with 100,000
 * partners has 150 MB of them.
 */
import type { Base64Url } from '#domain/kernel/canonical-json.ts';
import type { CertificateFacts, CertificateUsage } from '#domain/pki/certificates/certificate.ts';
import type { PartnerKeyFacts } from '#domain/pki/keys/partner-key.ts';
export interface TextStore {
  /** Base64url text without padding. Gives its place. */
  put(text: string): number;
  get(place: number): string;
  /** What a later store has to know to give the same texts at the same places. Throws when they cannot be kept. */
  save(): unknown;
  /** In place of all that is here; null: nothing. Throws when those texts are not there any more. */
  restore(saved: unknown): void;
}

export function textsInMemory(): TextStore {
  let texts: string[] = [];
  return {
    put: (text) => texts.push(text) - 1,
    get: (place) => texts[place]!,
    save: () => texts,
    restore(saved) {
      texts = [...((saved as readonly string[] | null) ?? [])];
    },
  };
}

/** Facts whose long text lies in a store; they look like all others, and a copy by `...` leaves that text out. */
export class StoredCertificate implements CertificateFacts {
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
  readonly #place: number;

  constructor(facts: Omit<CertificateFacts, 'der'>, texts: TextStore, place: number) {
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
    this.#place = place;
  }

  get der(): Base64Url {
    return this.#texts.get(this.#place);
  }
}

export class StoredPartnerKey implements PartnerKeyFacts {
  readonly addresses: readonly string[];
  readonly userIds: readonly string[];
  readonly createdAt: number;
  readonly expiresAt: number | null;
  readonly usages: readonly ('sign' | 'encrypt')[];
  readonly place: number;
  readonly #texts: TextStore;

  constructor(facts: Omit<PartnerKeyFacts, 'publicKey'>, texts: TextStore, place: number) {
    this.addresses = facts.addresses;
    this.userIds = facts.userIds;
    this.createdAt = facts.createdAt;
    this.expiresAt = facts.expiresAt;
    this.usages = facts.usages;
    this.place = place;
    this.#texts = texts;
  }

  get publicKey(): Base64Url {
    return this.#texts.get(this.place);
  }
}

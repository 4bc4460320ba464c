/** Keys and certificates that a mail or a key server has brought, on their way from the line to the log. */
import type { PartnerKeyFacts } from '#domain/pki/keys/partner-key.ts';
import type { AlgorithmIdentifier } from '#node/formats/crypto/asn1/algorithm-identifier.ts';

/** How the log names a mail that something came with. */
export interface MailName {
  readonly spoolId: string;
  /** As its sender wrote it; null: it has none. */
  readonly messageId: string | null;
}

/** What came with a mail whose signature is valid and whose signer is its sender. */
export interface SignerAnnouncement {
  /** Canonical. */
  readonly address: string;
  /** SMIMECapabilities; null when the mail says nothing of them. */
  readonly capabilities: readonly AlgorithmIdentifier[] | null;
  /** SHA-256 of the signer's certificate, hex. */
  readonly certificate: string;
  readonly signedAtMs: number | null;
  /** DER of the one to encrypt answers to, and of all that came along; null: none of them serves. */
  readonly forAnswers: { readonly certificate: Uint8Array; readonly others: readonly Uint8Array[] } | null;
  /** As a file, in a mail that nobody may have signed. */
  readonly isAttached?: boolean;
  readonly mail: MailName;
}

/** An OpenPGP key that came with a mail: one that was not known, or a known one with what its owner has added. */
export interface SentKey {
  /** From; the key names it. */
  readonly address: string;
  readonly fingerprint: string;
  readonly origin: 'mail' | 'autocrypt';
  /** It made the signature of this mail. */
  readonly signed: boolean;
  /** By the mail's own date. */
  readonly sentAtMs: number;
  readonly facts: PartnerKeyFacts;
  /** By its owner. */
  readonly revoked: boolean;
  readonly mail: MailName;
}

/** For a worker: to read what a source has for an OpenPGP key in use. */
export interface KeyUpdateJob {
  /** The key's fingerprint. */
  readonly newsOf: string;
  /** One of the key's addresses. */
  readonly address: string;
  readonly source: string;
  readonly files: readonly Uint8Array[];
}

/** What a key server or directory has for a partner, read; nothing of it is judged yet. */
export interface FoundKeys {
  readonly address: string;
  /** Name of the source. */
  readonly source: string;
  /** DER, each one certificate. */
  readonly certificates: readonly Uint8Array[];
  /** New ones that name the address and can be encrypted to, and known ones with what their owner added. */
  readonly openPgp: readonly {
    readonly fingerprint: string;
    readonly facts: PartnerKeyFacts;
    /** By its owner. */
    readonly revoked: boolean;
  }[];
  /** That wanted it; null: nobody writes, it is asked now and then. */
  readonly mail: MailName | null;
}

/** Keys and certificates found in a message or on a key server, as the pipeline passes them on for recording. */
import type { PartnerKeyDetails } from '#domain/pki/keys/partner-key.ts';
import type { AlgorithmIdentifier } from '#node/formats/crypto/asn1/algorithm-identifier.ts';

/** Identifies the source message in the event log. */
export interface MessageRef {
  readonly spoolId: string;
  /** As written by the sender; null if absent. */
  readonly messageId: string | null;
}

/** Data from a message whose signer is its sender, and whose signature is valid unless `untrustedSigner` is set. */
export interface SignerAnnouncement {
  /** Canonical. */
  readonly address: string;
  /** SMIMECapabilities; null if the signature has none. */
  readonly capabilities: readonly AlgorithmIdentifier[] | null;
  /** SHA-256 of the signer's certificate, hex. */
  readonly certificate: string;
  readonly signedAtMs: number | null;
  /** The certificate to encrypt replies to and all others in the message, DER; null if none is suitable. */
  readonly replyCertificate: {
    readonly certificate: Uint8Array;
    readonly others: readonly Uint8Array[];
  } | null;
  /** The signer's certificate, if the signature is intact but its CA is not trusted. */
  readonly untrustedSigner?: Uint8Array;
  /** It came as an attachment, possibly of an unsigned message. */
  readonly isAttached?: boolean;
  readonly messageRef: MessageRef;
}

export interface DescribedKey {
  readonly fingerprint: string;
  readonly facts: PartnerKeyDetails;
  /** Revoked by its owner. */
  readonly revoked: boolean;
}

/** An OpenPGP key from a message: a new key, or a known key with its owner's updates. */
export interface ReceivedOpenPgpKey extends DescribedKey {
  /** The From address, which is also in the key. */
  readonly address: string;
  readonly origin: 'mail' | 'autocrypt';
  /** This key signed the message. */
  readonly signed: boolean;
  /** From the message's Date field. */
  readonly sentAtMs: number;
  readonly messageRef: MessageRef;
}

/** An untrusted key in a message. `receivedKey` is null for an OpenPGP key that is already stored. */
export type OfferedKey = { readonly fingerprint: string } & (
  | { readonly technology: 'smime'; readonly certificate: Uint8Array }
  | { readonly technology: 'openpgp'; readonly receivedKey: ReceivedOpenPgpKey | null }
);

/** A key that signed a whole message from this address, for which `signingDomain` vouches with DKIM. */
export interface FirstUseOffer {
  readonly address: string;
  readonly key: OfferedKey;
  readonly signingDomain: string;
  readonly messageRef: MessageRef;
}

/** A worker job: parse what a key source returned for an OpenPGP key in use. */
export interface KeyUpdateJob {
  /** The key's fingerprint. */
  readonly fingerprint: string;
  /** One of the key's addresses. */
  readonly address: string;
  readonly source: string;
  readonly files: readonly Uint8Array[];
}

/** The parsed but not yet validated keys that a key server or directory returned for an external user. */
export interface FoundKeys {
  readonly address: string;
  /** The source's name. */
  readonly source: string;
  /** One DER certificate each. */
  readonly certificates: readonly Uint8Array[];
  /** New encryption keys for the address, and known keys with their owner's updates. */
  readonly openPgp: readonly DescribedKey[];
  /** Why the response may have had more keys. */
  readonly problem?: string | undefined;
  /** The message that triggered the lookup; null for a periodic refresh. */
  readonly messageRef: MessageRef | null;
}

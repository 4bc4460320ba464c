/** Certificates and keys for the admin server: lists, import, export, trust, revocation. */

import type { TagMark } from '#domain/pki/partners/key-assignments.ts';
import type { MailForm, ProfileName } from '#domain/pki/partners/partner.ts';

export interface CertificateRow {
  /** `smime/<sha256 hex>` or `openpgp/<fingerprint hex>`. */
  readonly id: string;
  readonly technology: 'smime' | 'openpgp';
  /** own: we hold the private key; partner: someone else's; authority: issues others (a CA, ours or not). */
  readonly kind: 'own' | 'partner' | 'authority';
  readonly name: string;
  readonly addresses: readonly string[];
  readonly issuer: string;
  readonly fingerprint: string;
  /** `RSA 3072`, `P-256`, `Curve25519`. */
  readonly algorithm: string;
  readonly usage: readonly ('sign' | 'encrypt' | 'certify')[];
  readonly notBeforeMs: number;
  /** null: never expires (OpenPGP). */
  readonly notAfterMs: number | null;
  /** What the operator decided, or what follows from where it came from. */
  readonly trust: 'trusted' | 'undecided' | 'distrusted';
  readonly revoked: boolean;
  /** Whether the mail line would use it now, and if not why not (one word of RefusalCode-like texts). */
  readonly usable: boolean;
  /** Servers of its CA have not answered yet whether it is revoked: ask again in a moment. */
  readonly isBeingChecked?: true;
  /** Of a past moment: whether its own authority had revoked it then is not in the log. */
  readonly isRevocationUnknown?: true;
  /** `ldap`, `dane`, `wkd`, `hkp`: found at a key server of this kind. */
  readonly origin: 'own-ca' | 'own-key' | 'operator' | 'mail' | 'ldap' | 'directory' | 'dane' | 'wkd' | 'hkp';
  /** It came in the header of a mail; `origin` is `mail` then, as of one that was attached. */
  readonly isAutocrypt?: true;
}

/** What is known of a partner's mail program, and what is sent because of it. */
export interface PartnerAbilities {
  readonly address: string;
  /** SMIMECapabilities of its last mail with a valid signature, in words; empty: none known. */
  readonly announced: readonly string[];
  readonly announcedAtMs: number | null;
  /** `automatic`: as announced. */
  readonly profile: ProfileName;
  /** Chosen with the profile; what is absent is up to the rules. */
  readonly form: MailForm;
  /** Used for a mail to this partner alone: `AES-256-GCM`; `rsa-pkcs1`, `rsa-oaep-sha256`, `ecdh`, `ml-kem`. */
  readonly content: string;
  readonly keyTransport: string;
  /** Padding of our RSA signatures; `ml-dsa`: of people who have such a key. */
  readonly signature: 'ml-dsa' | 'pss' | 'pkcs1';
}

/** `rules`: what the rules say from now on; absent: as it was. */
export interface ProfileChoice {
  readonly address: string;
  readonly profile: ProfileName;
  readonly signForm?: MailForm['signForm'] | 'rules';
  readonly headers?: MailForm['headers'] | 'rules';
}

/** Which addresses it is used for beside those that it names, and what tags mean in their domains. */
export interface CertificateReach {
  /** Addresses and whole domains that an operator assigned it to. */
  readonly assignedTo: readonly string[];
  /** Of each domain that it is used for: whether `name+tag@` is `name@`. */
  readonly tags: readonly { readonly domain: string; readonly mark: TagMark }[];
}

export interface CertificateDetail extends CertificateRow {
  readonly reach: CertificateReach;
  readonly serial: string;
  readonly subject: string;
  /** From this one up to its anchor, as far as known. */
  readonly chain: readonly { id: string | null; name: string }[];
  /** Why it is not usable: `expired`, `revoked`, `not-yet-valid`, `distrusted`, `not-trusted`, `another-in-use`; empty when it is. */
  readonly problems: readonly string[];
  readonly revokedAtMs: number | null;
  readonly revocationReason: string;
  readonly importedAtMs: number | null;
  readonly importedBy: string;
  /** A partner's S/MIME certificate: for each address of it. */
  readonly abilities: readonly PartnerAbilities[];
  /** Formats `export` can give for it. */
  readonly exports: readonly (ExportFormat | PrivateExportFormat | RevocationFormat)[];
  /** The events about it and its private key, newest first. */
  readonly history: readonly {
    position: string;
    kind: string;
    atMs: number;
    actor: string;
    reason: string;
  }[];
}

export type ExportFormat = 'pem' | 'der' | 'p7b' | 'openpgp-armored' | 'openpgp-binary';
/** With the private key, under a password. */
export type PrivateExportFormat = 'p12' | 'openpgp-secret';
/** What ends the use of an OpenPGP key of ours (`exportRevocation`). */
type RevocationFormat = 'openpgp-revocation';

/** What came for an address, beside what is used for it until an operator decides. */
export interface Conflict {
  readonly address: string;
  readonly came: CertificateRow;
  readonly inUse: CertificateRow | null;
}

/** A private key that opened mail of somebody. */
export interface RecoverableKey {
  readonly keyId: string;
  /** Its own, or that of its latest certificate. */
  readonly id: string;
  readonly name: string;
  readonly fromMs: number;
  /** null: never ends (OpenPGP). */
  readonly untilMs: number | null;
  readonly state: 'active' | 'retired' | 'revoked';
  /** `domain`: it opens the mail of everybody there; `address`: an operator assigned it. */
  readonly reach: 'person' | 'address' | 'domain';
  /** Other addresses that it names. */
  readonly alsoFor: readonly string[];
}

export interface ImportEntry {
  /** What it is: `certificate`, `private key`, `OpenPGP key`, … and whose. */
  readonly what: 'certificate' | 'authority' | 'private-key' | 'openpgp-key' | 'unreadable';
  readonly name: string;
  /** `new`: only looked at, and not known yet. */
  readonly outcome: 'new' | 'imported' | 'already-known' | 'refused';
  /** Why refused, or a warning on an imported one (expired, no address); empty otherwise. */
  readonly note: string;
  readonly id: string | null;
  /** An OpenPGP key that its owner has revoked. */
  readonly revoked?: true;
  /** What to compare with what its owner says, before it is trusted; not for private keys. */
  readonly about?: {
    readonly fingerprint: string;
    readonly addresses: readonly string[];
    readonly issuer: string;
    readonly notBeforeMs: number;
    /** null: never ends (OpenPGP). */
    readonly notAfterMs: number | null;
  };
}

export interface ImportReport {
  readonly entries: readonly ImportEntry[];
}

export type RevocationReason =
  | 'unspecified'
  | 'keyCompromise'
  | 'affiliationChanged'
  | 'superseded'
  | 'cessationOfOperation';

export interface ExportedFile {
  readonly fileName: string;
  readonly mediaType: string;
  readonly bytes: Uint8Array;
}

// ── People and mail domains ─────────────────────────────────────────────────────────────────────────────────────────

/** Certificates and keys for the management: lists, import, export, trust, revocation. */

import type { TagMark } from '#domain/pki/partners/key-assignments.ts';
import type { MailForm, ProfileName } from '#domain/pki/partners/partner.ts';
import type { Actor, Page, PageRequest } from '#node/admin/server/api/admin-request.ts';
import type { EndingRow } from '#node/pki/ca/expiries.ts';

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

export interface CertificatesService {
  list(
    request: PageRequest & {
      kind: CertificateRow['kind'] | null;
      technology: CertificateRow['technology'] | null;
    },
  ): Promise<Page<CertificateRow>>;
  get(id: string): Promise<CertificateDetail | null>;
  /**
   * Imports whatever is in the file (PEM, DER, P7B, PKCS#12, OpenPGP armoured or binary); found out by content.
   * An entry that is refused does not stop the others. Rejects with `wrong-password` when a password is needed or
   * wrong, `malformed` when nothing at all could be read. `fileName` is for messages only.
   */
  /** What `import` would find, without recording anything: to compare fingerprints before trust is given. */
  look(request: { fileName: string; bytes: Uint8Array; password: string }): Promise<ImportReport>;
  import(
    request: { fileName: string; bytes: Uint8Array; password: string },
    by: Actor,
  ): Promise<ImportReport>;
  export(request: { id: string; format: ExportFormat }): Promise<ExportedFile>;
  /** Public parts of all whose address has this text in it, a domain for example; what cannot be used now is left out. */
  exportMany(request: { search: string; kind: 'own' | 'partner' }): Promise<ExportedFile>;
  /** With the private key, in the one format that its kind has. It is recorded, and may need a second person's consent. */
  exportPrivate(request: { id: string; password: string }, by: Actor): Promise<ExportedFile>;
  conflicts(request: PageRequest): Promise<Page<Conflict>>;
  /** What ends within so many days, or ended lately; the first to end first. `routine`: also what renews itself. */
  endings(
    request: PageRequest & { days: number; whose: 'all' | 'ours' | 'partners'; routine: boolean },
  ): Promise<Page<EndingRow>>;
  /** Whether owners are told by mail what ends and cannot be renewed here. */
  ownerNotices(): Promise<{ readonly wanted: boolean }>;
  chooseOwnerNotices(request: { wanted: boolean }, by: Actor): Promise<void>;
  /** All keys that ever opened mail of an address, its own first. */
  recoverable(request: { address: string }): Promise<readonly RecoverableKey[]>;
  /** These keys in one file. Like `exportPrivate`. */
  recover(
    request: { address: string; keyIds: readonly string[]; password: string },
    by: Actor,
  ): Promise<ExportedFile>;
  /** `publicly`: a trusted OpenPGP key carries the company's word for everybody who gets it; else only for our own people. */
  setTrust(
    request: { id: string; trust: 'trusted' | 'distrusted'; publicly?: boolean },
    by: Actor,
  ): Promise<void>;
  revoke(request: { id: string; reason: RevocationReason }, by: Actor): Promise<void>;
  /** An OpenPGP key of ours: another subkey to encrypt to, and two more years if the gateway made it. The fingerprint stays. */
  renewKey(request: { id: string }, by: Actor): Promise<void>;
  /** Of an OpenPGP key of ours: what tells everybody that it is not to be used any more. It is not revoked by this. */
  exportRevocation(request: { id: string }, by: Actor): Promise<ExportedFile>;
  /** Algorithms for a partner: as announced, or a ready-made list whatever was announced. */
  chooseProfile(request: ProfileChoice, by: Actor): Promise<void>;
  /** `to`: an address or a whole domain; the certificate or key need not name it. */
  assign(request: { id: string; to: string }, by: Actor): Promise<void>;
  unassign(request: { id: string; to: string }, by: Actor): Promise<void>;
  /** Whether `name+tag@domain` is reached by the keys of `name@domain`. */
  chooseTagMark(request: { domain: string; mark: TagMark }, by: Actor): Promise<void>;
  /** Makes a person's keys now instead of at first need. Gives the new ids. */
  createKeys(request: { address: string; technology: 'smime' | 'openpgp' }, by: Actor): Promise<string[]>;
}

// ── People and mail domains ─────────────────────────────────────────────────────────────────────────────────────────

/**
 * The interface of the `keys` process. Other processes get operations on private keys, never the keys themselves.
 *
 * A key is identified by `keyId`, which the caller chooses at random and passes in the `eventRef` of the key's first event,
 * as the stream `key/<keyId>`. Methods reject with an Error whose `code` is `no-such-key`, `wrong-key-type`,
 * `wrong-password`, `malformed`, `unavailable` or `key-stays`. A failed decryption is not an error: it yields random
 * bytes of the expected length (implicit rejection).
 *
 * HSM keys behave like keys sealed in the log, except that they can be `unavailable` and cannot be exported
 * (`key-stays`).
 *
 * A `subject` is the owner of a secret, such as `person/<address>`. A `keyVersion` numbers a rotated key.
 * A `box` is a short secret encrypted to an X25519 public key.
 */

import type { PasswordForm } from '#domain/partners/pdf/password-form.ts';
import type { PasswordLock } from '#domain/partners/webmail/password-lock.ts';
import type { HsmKeyUris, HsmParts, MovedKey } from '#domain/pki/keys/key-record.ts';
import type { HsmOpenPgpAlgorithm } from '#domain/pki/keys/key-storage-policy.ts';
import type { RecordedSecret, SealedSecret } from '#domain/pki/keys/sealed-secret.ts';
import type { PrivateKeyOperations, SignatureScheme } from '#node/formats/crypto/key-operations/port.ts';
import type { Methods } from '#node/platform/ipc/port.ts';
import type { BoxSecret } from '#node/storage/spool/sealed-box.ts';
import type { ClusterKeyPort } from './cluster-key-port.ts';

/** Algorithms of keys that Sealgate generates; imported keys may be of other sizes. */
export type KeyAlgorithm =
  | { readonly type: 'rsa'; readonly bits: 2048 | 3072 | 4096 }
  | { readonly type: 'ec'; readonly curve: 'P-256' | 'P-384' | 'P-521' }
  | { readonly type: 'ed25519' }
  | { readonly type: 'x25519' }
  | { readonly type: 'ml-kem-768' | 'ml-kem-1024' | 'ml-dsa-65' | 'ml-dsa-87' };

export interface GeneratedKey {
  readonly keyId: string;
  /** SubjectPublicKeyInfo, DER. */
  readonly publicKey: Uint8Array;
  readonly secret: SealedSecret;
}

export interface GeneratedHsmKey {
  readonly keyId: string;
  /** SubjectPublicKeyInfo, DER. */
  readonly publicKey: Uint8Array;
  /** The gateway that can reach the key, and its PKCS#11 URI there. */
  readonly gateway: string;
  readonly uri: string;
  readonly wrappable?: true;
  /** The other gateways whose tokens have received it. */
  readonly copies?: HsmKeyUris;
}

export const listHsmKeyUris = ({ gateway, uri, copies }: GeneratedHsmKey): HsmKeyUris => ({
  [gateway]: uri,
  ...copies,
});

/** A private key on its way to one token. */
export interface WrappedKey {
  /** An AES key, wrapped for the recipient's wrapping key with RSA-OAEP. */
  readonly transportKey: Uint8Array;
  /** PKCS#8, wrapped with the transport key (RFC 5649). */
  readonly privateKey: Uint8Array;
}

/** Why keys cannot be copied between two tokens. */
export interface ReplicationLimit {
  /** The gateway whose token is the cause. */
  readonly node: string;
  readonly problem: string;
}

/** Where the parts of an OpenPGP key are. */
export interface OpenPgpInHsm {
  readonly resident: HsmKeyUris;
  readonly hsmParts: HsmParts;
  /** The parts that were just generated can be wrapped for trusted tokens. */
  readonly wrappable?: true;
}

export type HsmKeyTestResult =
  /** The key at this PKCS#11 URI made a signature that matches the recorded public key. */
  | { readonly kind: 'verified'; readonly uri: string }
  /** There is no module, or its key of that name is missing or different. */
  | { readonly kind: 'missing' }
  /** The module has a key of that name but does not sign with it. It may still decrypt. */
  | { readonly kind: 'unverified' };

interface OperationCounts {
  readonly operations: number;
  readonly failed: number;
}

/** Counts of HSM key operations since this process started. */
export interface HsmKeyUsage {
  /** Operations that this gateway forwarded to others. */
  readonly forwarded: OperationCounts;
  /** Operations that other gateways forwarded to this one. */
  readonly asked: readonly (OperationCounts & { readonly gateway: string })[];
}

/** A generated or imported OpenPGP key: the binary public key, and one sealed secret for all its packets. */
export interface GeneratedOpenPgpKey {
  readonly keyId: string;
  /** Binary transferable public key. */
  readonly publicKey: Uint8Array;
  /** Hex, lower case, primary key. */
  readonly fingerprint: string;
  /** The primary key and subkeys whose secret is present. A smartcard or an offline primary key omits some. */
  readonly secretParts: readonly string[];
  readonly secret: SealedSecret;
}

/** The cluster's internal CAs: for gateway-to-gateway connections, etcd members and etcd clients. */
export type NodeCaName = 'gateway' | 'peer' | 'client';

/** What a PKCS#12 file holds, without its secrets. */
export interface Pkcs12Listing {
  /** Indexed by `keyIndex`. */
  readonly keys: readonly {
    /** For display only. Empty if the file has none. */
    readonly friendlyName: string;
    /** DER; null when the file has none for this key. */
    readonly certificate: Uint8Array | null;
    /** SubjectPublicKeyInfo, DER; null for a key that cannot be used here. */
    readonly publicKey: Uint8Array | null;
    /** Why it cannot be used. */
    readonly problem: string | null;
  }[];
  /** All certificates in the file, DER. */
  readonly certificates: readonly Uint8Array[];
}

export interface KeysPort extends PrivateKeyOperations, ClusterKeyPort, PasswordsPort {
  /** Generates a key pair. It is usable at once, and permanent once the event that carries `secret` is in the log. */
  generate(request: {
    algorithm: KeyAlgorithm;
    subject: string;
    eventRef: SecretEventRef;
  }): Promise<GeneratedKey>;
  /** Generates a key pair in an HSM. Rejects with `wrong-key-type` if the module does not support the algorithm. */
  generateInHsm(request: { algorithm: KeyAlgorithm; eventRef: SecretEventRef }): Promise<GeneratedHsmKey>;
  /** Tests whether this gateway's module has a given HSM key. Rejects with `unavailable` while the module is unreachable. */
  testHsmKey(request: { keyId: string }): Promise<HsmKeyTestResult>;
  /**
   * Copies a key from its sealed secret into this gateway's token, and signs and decrypts with it there. Nothing else
   * changes until the caller records the result. Errors: `wrong-key-type` if the token rejects the key or cannot use it;
   * `no-such-key` if the secret has been erased.
   */
  copyToHsm(request: { keyId: string }): Promise<MovedKey>;
  /**
   * Copies a key from this gateway's token to that of `gateway`, unless that has it, and returns its URI there. The
   * caller records it. Errors: `wrong-key-type` if the key cannot be wrapped or the other token cannot protect it;
   * `unavailable` if that token is not trusted, or either is unreachable.
   */
  replicateHsmKey(request: { keyId: string; gateway: string }): Promise<string>;
  /**
   * Tests whether this gateway's token can send such keys, and whether the other members' tokens can take them. A gateway
   * that does not respond is left out. Rejects with `unavailable` while the local token is unreachable.
   */
  findReplicationLimit(request: { algorithm: KeyAlgorithm }): Promise<ReplicationLimit | null>;
  /** Like `generateOpenPgp`, in an HSM. */
  generateOpenPgpInHsm(request: {
    userId: { name: string; address?: string };
    algorithm: HsmOpenPgpAlgorithm;
    certifiesOnly?: boolean;
    eventRef: SecretEventRef;
    expiresInSeconds: number;
  }): Promise<Pick<GeneratedOpenPgpKey, 'publicKey' | 'fingerprint'> & OpenPgpInHsm>;
  /** Like `extendOpenPgp`, in a token that has the key's other parts. `eventRef` is that of the renewed key. */
  extendOpenPgpInHsm(request: {
    keyId: string;
    eventRef: SecretEventRef;
  }): Promise<{ readonly subkey: Uint8Array } & OpenPgpInHsm>;
  hsmKeyUsage(request: Record<never, never>): Promise<HsmKeyUsage>;
  generateOpenPgp(request: {
    userId: { name: string; address?: string };
    algorithm: 'curve25519' | 'rsa3072' | 'rsa4096';
    /** Omit the encryption subkey. */
    certifiesOnly?: boolean;
    subject: string;
    eventRef: SecretEventRef;
    /** 0 means that it never expires. */
    expiresInSeconds: number;
  }): Promise<GeneratedOpenPgpKey>;
  /** Validates and seals an imported private key: DER, or OpenSSL-style PEM, optionally password-protected. */
  importPrivateKey(request: {
    pkcs8: Uint8Array;
    password?: string;
    subject: string;
    eventRef: SecretEventRef;
  }): Promise<GeneratedKey>;
  importOpenPgp(request: {
    /** Transferable secret key, binary or armoured. */
    secretKey: Uint8Array;
    passphrase: string;
    subject: string;
    eventRef: SecretEventRef;
  }): Promise<GeneratedOpenPgpKey>;
  /**
   * Adds an encryption subkey to an OpenPGP key, which keeps its identity. All its secrets are sealed again, once for
   * each destination. Rejects with `no-such-key` if the primary secret key is not available.
   */
  extendOpenPgp(request: {
    keyId: string;
    destinations: readonly { readonly subject: string; readonly eventRef: SecretEventRef }[];
  }): Promise<{
    /** Packets to append to the public key: the subkey and its binding signature. */
    readonly subkey: Uint8Array;
    readonly secrets: readonly SealedSecret[];
  }>;
  /** Rejects with `wrong-password` if `p12` cannot be opened. */
  listPkcs12(request: { p12: Uint8Array; password: string }): Promise<Pkcs12Listing>;
  /**
   * Imports one of the file's `keyCount` keys, selected by the 0-based `keyIndex`. The certificates are DER, with the
   * key's own first if present. Rejects with `wrong-password` if `p12` cannot be opened.
   */
  importPkcs12(request: {
    p12: Uint8Array;
    password: string;
    keyIndex?: number;
    subject: string;
    eventRef: SecretEventRef;
  }): Promise<GeneratedKey & { certificates: Uint8Array[]; keyCount: number }>;
  /** Exports keys for an operator as password-protected PKCS#12 (AES-256, PBKDF2). */
  exportPkcs12(request: {
    /** Each key with its certificates (DER), the current one first. */
    keys: readonly { keyId: string; certificates: readonly Uint8Array[]; friendlyName: string }[];
    caCertificates: readonly Uint8Array[];
    password: string;
  }): Promise<Uint8Array>;
  /** Exports a binary, passphrase-protected transferable secret key for an operator. `publicKey` is the current public key. */
  exportOpenPgp(request: { keyId: string; publicKey: Uint8Array; passphrase: string }): Promise<Uint8Array>;
  /**
   * Loads the erased key `keyId` from `p12` into this process's memory for at most `durationMs`. Errors: `wrong-password`;
   * `malformed` if the file does not contain the key.
   */
  loadTemporaryKey(request: {
    keyId: string;
    p12: Uint8Array;
    password: string;
    durationMs: number;
  }): Promise<void>;
  /** Permanently erases a CA's private keys on all gateways. Other gateways may keep them in memory for ten minutes. */
  eraseCaKeys(request: { authorityId: string; keyId: string }): Promise<void>;
  /**
   * Permanently erases a user's or external user's data key on all gateways, and thus everything it seals. Evicts
   * `keyIds` from memory. A CA's data key is erased only for keys that have been moved into an HSM.
   */
  eraseDataKey(request: { subject: string; keyIds: readonly string[] }): Promise<void>;
  /** Moves a data key from the offline journal to all gateways. Idempotent. */
  replicateDataKey(request: { subject: string }): Promise<void>;
  /** Seals a secret from a diverged history for the same stream of this log. Errors: `unavailable`, `malformed`. */
  resealDivergedSecret(request: DivergedSecret): Promise<RecordedSecret>;
  sign(request: { keyId: string; scheme: SignatureScheme; tbs: Uint8Array }): Promise<Uint8Array>;
  /** Decrypts the key of one spooled message, which `receive` sealed to the spool's public key (sealed-file.ts). */
  openSealedKey(request: { box: Uint8Array }): Promise<Uint8Array>;
  /** Returns the secret that opens this box and all others that the same sender sealed within that second (sealed-box.ts). */
  sealedKeySecret(request: { box: Uint8Array }): Promise<BoxSecret>;
  /** The MAC for our status header: HMAC-SHA-256 under a cluster-wide key. */
  mac(request: { purpose: 'status-header'; data: Uint8Array }): Promise<Uint8Array>;
  /** The SubjectPublicKeyInfo of a cluster CA. Its key is generated on first use. */
  getNodeCaPublicKey(request: { authority: NodeCaName; keyVersion: number }): Promise<Uint8Array>;
  signWithNodeCa(request: {
    authority: NodeCaName;
    keyVersion: number;
    scheme: SignatureScheme;
    tbs: Uint8Array;
  }): Promise<Uint8Array>;
}

/** Names the event that will carry a sealed secret; bound as additional data, so it cannot be moved to another event. */
export interface SecretEventRef {
  readonly stream: string;
  readonly version: number;
  readonly kind: string;
}

export interface DivergedSecret {
  readonly secret: RecordedSecret;
  /** The event that carried it there. Only its version can change, so it never reaches another owner. */
  readonly eventRef: SecretEventRef;
  readonly newVersion: number;
  /** Its data key, wrapped with a cluster key of that history. */
  readonly dataKey: Uint8Array;
  /** That history's cluster keys, sealed to the node key that this machine had then. */
  readonly clusterKeyBox: Uint8Array | null;
  /** The `before-join-…` directory with that node key; null if it is the current one. */
  readonly formerDirectory: string | null;
}

/**
 * A token's purpose: replying to a PDF, accepting an invitation, a portal session, a stored secret for operator
 * sign-in, a browser's ticket between two sign-in steps, or a stored password for another server.
 */
export const TOKEN_PURPOSES = [
  'visitor', // A ticket or permit of the contact page or an upload link.
  'pdf-reply',
  'pdf-invitation',
  'pdf-session',
  'recall-page',
  'confirm-page',
  'sign-in-secret',
  'sign-in-ticket',
  'server-password',
] as const;
export type TokenPurpose = (typeof TOKEN_PURPOSES)[number];

/** An initial or reset password, and the account's private key locked with it. */
export interface ResetWebmailPassword {
  readonly password: SealedSecret;
  /** Null for a short password. */
  readonly lock: PasswordLock | null;
}

export interface CreatedWebmailAccount extends ResetWebmailPassword {
  /** The account's name on the webmail servers. */
  readonly name: string;
  /** Raw X25519. */
  readonly publicKey: Uint8Array;
  readonly key: SealedSecret;
}

/**
 * The part of `KeysPort` for external users' passwords, and the links and requests that carry them. A PDF pair is one sender
 * and one recipient who share a PDF password. The messenger is the external service that delivers passwords, for example by SMS.
 */
interface PasswordsPort {
  /** Generates a password for a PDF pair and returns it only in sealed form. `eventRef` names the event that will carry it. */
  generatePdfPassword(request: {
    form: PasswordForm;
    bits: number;
    subject: string;
    eventRef: SecretEventRef;
  }): Promise<SealedSecret>;
  /** Seals an external user's mobile number, which is in international form. */
  sealPhoneNumber(request: { address: string; number: string }): Promise<RecordedSecret>;
  /** Rejects with `no-such-key` if the user has been erased. */
  openPhoneNumber(request: { address: string; secret: RecordedSecret }): Promise<string>;
  /** Seals a password that a user chose. The caller has checked it against the policy. */
  sealPdfPassword(request: {
    password: string;
    subject: string;
    eventRef: SecretEventRef;
  }): Promise<SealedSecret>;
  /** Whether this is the password in event `version`. The caller counts failed attempts. */
  checkPdfPassword(request: { stream: string; version: number; password: string }): Promise<boolean>;
  /** Reveals a password to an operator. Requires a just-recorded PdfPasswordShown event (`shownVersion`) with a reason. */
  showPdfPassword(request: { stream: string; shownVersion: number }): Promise<string>;
  /** Seals a password again for the stream `to`, which its pair gets when the sender is erased. */
  movePdfPassword(request: { stream: string; version: number; to: string }): Promise<SealedSecret>;
  /** The webmail servers' name for the mailbox that belongs to this password. Works even after the password is erased. */
  pdfMailboxName(request: { stream: string; version: number }): Promise<string>;
  /** Generates the key and initial password of an external user's mailbox. `eventRef` names the event that will carry both. */
  createWebmailAccount(request: {
    address: string;
    form: PasswordForm;
    bits: number;
    isShort?: boolean | undefined;
    eventRef: SecretEventRef;
  }): Promise<CreatedWebmailAccount>;
  /** Generates a new password for the key in event `createdVersion`, or reuses that of another account of the address. */
  resetWebmailPassword(request: {
    stream: string;
    createdVersion: number;
    sameAs?: { stream: string; version: number } | undefined;
    form: PasswordForm;
    bits: number;
    isShort?: boolean | undefined;
    eventRef: SecretEventRef;
  }): Promise<ResetWebmailPassword>;
  /** Reveals a password to the operator who reset it. Requires that an operator just recorded the event, with a reason. */
  showWebmailPassword(request: { stream: string; version: number }): Promise<string>;
  /** Encrypts and authenticates a link's payload. Any gateway in the cluster can open it. */
  sealToken(request: { purpose: TokenPurpose; data: Uint8Array }): Promise<string>;
  /** Rejects with `malformed` unless this cluster sealed the token for this purpose. */
  openToken(request: { purpose: TokenPurpose; token: string }): Promise<Uint8Array>;
  /** Signs an order to the external messenger (Ed25519), which knows the raw public key. */
  signMessengerRequest(request: {
    data: Uint8Array;
  }): Promise<{ signature: Uint8Array; publicKey: Uint8Array }>;
}

export const KEYS_METHODS: Methods<KeysPort> = {
  generate: true,
  generateInHsm: true,
  testHsmKey: true,
  copyToHsm: true,
  replicateHsmKey: true,
  findReplicationLimit: true,
  generateOpenPgpInHsm: true,
  extendOpenPgpInHsm: true,
  hsmKeyUsage: true,
  generateOpenPgp: true,
  importPrivateKey: true,
  importOpenPgp: true,
  listPkcs12: true,
  importPkcs12: true,
  exportPkcs12: true,
  exportOpenPgp: true,
  extendOpenPgp: true,
  loadTemporaryKey: true,
  eraseDataKey: true,
  replicateDataKey: true,
  resealDivergedSecret: true,
  movePdfPassword: true,
  pdfMailboxName: true,
  eraseCaKeys: true,
  sign: true,
  unwrapRsa: true,
  deriveSharedSecret: true,
  decapsulate: true,
  openPgpSessionKey: true,
  openPgpSign: true,
  openSealedKey: true,
  sealedKeySecret: true,
  mac: true,
  nodeKey: true,
  distributeClusterKey: true,
  getNodeCaPublicKey: true,
  signWithNodeCa: true,
  rotateClusterKey: true,
  refreshSecrets: true,
  masterKeyProblem: true,
  lacksClusterKey: true,
  listPeersWithoutTransportKey: true,
  rotationProgress: true,
  generatePdfPassword: true,
  sealPhoneNumber: true,
  openPhoneNumber: true,
  sealPdfPassword: true,
  checkPdfPassword: true,
  showPdfPassword: true,
  createWebmailAccount: true,
  resetWebmailPassword: true,
  showWebmailPassword: true,
  sealToken: true,
  openToken: true,
  signMessengerRequest: true,
};

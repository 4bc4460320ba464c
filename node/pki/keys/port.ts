/**
 * What other processes may ask of the `keys` process: operations with private keys, never a private key.
 *
 * A key is named by `keyId`: the caller chooses it at random and names it in the place of its first event, the stream
 * `key/<keyId>`. Every method rejects with an Error whose `code` is one of
 * `no-such-key`, `wrong-key-type`, `wrong-password`, `malformed`, `unavailable`, `key-stays`.
 * A failed decryption is not an error: it yields random bytes of the expected length (implicit rejection).
 * Whether a key is sealed in the log or lives in a hardware security module shows in `unavailable` and in its export alone: such a
 * key is never given out (`key-stays`).
 */

import type { PasswordForm } from '#domain/partners/pdf/password-form.ts';
import type { PasswordLock } from '#domain/partners/webmail/password-lock.ts';
import type { PrivateKeyOperations, SignatureScheme } from '#node/formats/crypto/key-operations/port.ts';
import type { BoxSecret } from '#node/storage/spool/sealed-box.ts';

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

/** What the key record of a new key holds. */
export interface MadeInHsm {
  readonly keyId: string;
  /** SubjectPublicKeyInfo, DER. */
  readonly publicKey: Uint8Array;
  /** The gateway that reaches it, and by which PKCS#11 URI. */
  readonly gateway: string;
  readonly uri: string;
}

export type HandleProof =
  /** By this PKCS#11 URI it has made a signature that fits the recorded public key. */
  | { readonly kind: 'proved'; readonly uri: string }
  /** There is no module, or it has no key of that name, or another one. */
  | { readonly kind: 'lacking' }
  /** It has a key of that name, and does not sign with it. It may open mail all the same. */
  | { readonly kind: 'unproved' };

interface CountedOperations {
  readonly operations: number;
  readonly failed: number;
}

/** Operations with keys in hardware security modules since this process began. */
export interface ResidentUse {
  /** Of this gateway, that others were asked for. */
  readonly forwarded: CountedOperations;
  /** What other gateways asked of this one. */
  readonly asked: readonly (CountedOperations & { readonly gateway: string })[];
}

/** An OpenPGP key as generated or imported: the public part armoured-free, and one sealed secret for all its packets. */
export interface GeneratedOpenPgpKey {
  readonly keyId: string;
  /** Binary transferable public key. */
  readonly publicKey: Uint8Array;
  /** Hex, lower case, primary key. */
  readonly fingerprint: string;
  /** Of the primary key and the subkeys whose secret is there: a smartcard or an offline primary key leaves some out. */
  readonly secretParts: readonly string[];
  readonly secret: SealedSecret;
}

/** The cluster's own authorities: of gateways among each other, of the engine's members, of the engine's clients. */
export type NodeAuthorityName = 'gateway' | 'peer' | 'client';

/** What a PKCS#12 file holds, without its secrets. */
export interface Pkcs12Listing {
  /** In the order that `keyIndex` counts. */
  readonly keys: readonly {
    /** For people only; empty when the file names none. */
    readonly friendlyName: string;
    /** DER; null when the file has none for this key. */
    readonly certificate: Uint8Array | null;
    /** SubjectPublicKeyInfo, DER; null for a key that cannot be used here. */
    readonly publicKey: Uint8Array | null;
    /** Why it cannot be used. */
    readonly problem: string | null;
  }[];
  /** DER, all of the file. */
  readonly certificates: readonly Uint8Array[];
}

export interface KeysPort extends PrivateKeyOperations, ClusterKeyPort, PasswordsPort {
  /** Makes a key pair; it is usable at once, and for good when the event that carries `secret` is in the log. */
  generate(request: { algorithm: KeyAlgorithm; subject: string; place: SecretPlace }): Promise<GeneratedKey>;
  /** The same in a hardware security module, where it stays. `wrong-key-type`: the module cannot make such a key. */
  generateInHsm(request: { algorithm: KeyAlgorithm; place: SecretPlace }): Promise<MadeInHsm>;
  /** Whether this gateway's module has a key that lives in modules. `unavailable` while the module is away. */
  proveHandle(request: { keyId: string }): Promise<HandleProof>;
  residentUse(request: Record<never, never>): Promise<ResidentUse>;
  generateOpenPgp(request: {
    userId: { name: string; address?: string };
    algorithm: 'curve25519' | 'rsa3072' | 'rsa4096';
    /** Without a subkey to encrypt to. */
    certifiesOnly?: boolean;
    subject: string;
    place: SecretPlace;
    /** 0 = never ends. */
    expiresInSeconds: number;
  }): Promise<GeneratedOpenPgpKey>;
  /**
   * Seals an imported private key: DER, or PEM as OpenSSL writes it, which a password may protect. Checks that it is a key
   * at all.
   */
  importPrivateKey(request: {
    pkcs8: Uint8Array;
    password?: string;
    subject: string;
    place: SecretPlace;
  }): Promise<GeneratedKey>;
  importOpenPgp(request: {
    /** Transferable secret key, binary or armoured. */
    secretKey: Uint8Array;
    passphrase: string;
    subject: string;
    place: SecretPlace;
  }): Promise<GeneratedOpenPgpKey>;
  /**
   * An OpenPGP key with one more subkey to encrypt to, for partners the same key: all its secrets are sealed anew, once for
   * each of `destinations`. `no-such-key` when the secret of the primary key is not here.
   */
  extendOpenPgp(request: {
    keyId: string;
    destinations: readonly { readonly subject: string; readonly place: SecretPlace }[];
  }): Promise<{
    /** Packets to append to the public key: the subkey, and the signature that binds it. */
    readonly subkey: Uint8Array;
    readonly secrets: readonly SealedSecret[];
  }>;
  /** `wrong-password` as below. */
  listPkcs12(request: { p12: Uint8Array; password: string }): Promise<Pkcs12Listing>;
  /**
   * `code: wrong-password` when `p12` cannot be opened; certificates are DER, the key's own first where the file has it.
   * A file may hold several keys (`keyCount`): one for each call, `keyIndex` from 0.
   */
  importPkcs12(request: {
    p12: Uint8Array;
    password: string;
    keyIndex?: number;
    subject: string;
    place: SecretPlace;
  }): Promise<GeneratedKey & { certificates: Uint8Array[]; keyCount: number }>;
  /** PKCS#12 under a password (AES-256, PBKDF2); for the operator's export. */
  exportPkcs12(request: {
    /** Each with its certificates, the present one first; DER. */
    keys: readonly { keyId: string; certificates: readonly Uint8Array[]; friendlyName: string }[];
    authorities: readonly Uint8Array[];
    password: string;
  }): Promise<Uint8Array>;
  /** Transferable secret key, binary, locked with the passphrase; for the operator's export. `publicKey`: as it is now. */
  exportOpenPgp(request: { keyId: string; publicKey: Uint8Array; passphrase: string }): Promise<Uint8Array>;
  /**
   * Puts a key that was erased here back into the memory of this process, for `forMs` at most: the one in `p12` that the log
   * knows as `keyId`. Errors: `wrong-password`; `malformed` when the file does not hold it.
   */
  lendKey(request: { keyId: string; p12: Uint8Array; password: string; forMs: number }): Promise<void>;
  /** Erases the private keys of an authority for good, on all gateways. Elsewhere they may be in memory for ten minutes. */
  eraseAuthorityKeys(request: { authorityId: string; keyId: string }): Promise<void>;
  /** Erases the data key of a person or partner for good, on all gateways, and with it all that it seals; forgets `keyIds`. */
  eraseDataKey(request: { subject: string; keyIds: readonly string[] }): Promise<void>;
  sign(request: { keyId: string; scheme: SignatureScheme; tbs: Uint8Array }): Promise<Uint8Array>;
  /** The public half that `receive` seals spooled mails to, and opening one mail's key (sealed-file.ts). */
  openSealedKey(request: { box: Uint8Array }): Promise<Uint8Array>;
  /** Opens this box, and all others that its maker has sealed within the same second (sealed-box.ts). */
  sealedKeySecret(request: { box: Uint8Array }): Promise<BoxSecret>;
  /** MAC for our status header, HMAC-SHA-256 under a key of the cluster. */
  mac(request: { purpose: 'status-header'; data: Uint8Array }): Promise<Uint8Array>;
  /** SubjectPublicKeyInfo of an authority of the cluster; its key is made when it is first asked for. */
  nodeAuthorityKey(request: { authority: NodeAuthorityName; series: number }): Promise<Uint8Array>;
  signAsNodeAuthority(request: {
    authority: NodeAuthorityName;
    series: number;
    scheme: SignatureScheme;
    tbs: Uint8Array;
  }): Promise<Uint8Array>;
}

// Secrets that stand in events, sealed: private keys and passwords.

/** A secret as it stands in an event: AES-256-GCM under its subject's data key. */
export interface SealedSecret {
  readonly v: 1;
  /**
   * Whose data key: `person/<address>`, `authority/<id>`, `partner/<address>`, `connection/<id>`; `import/<keyId>` where
   * only the imported file says whose key it is.
   */
  readonly subject: string;
  /** Additional data is `stream|version|kind` of the event that will carry it. */
  readonly nonce: Uint8Array;
  readonly ciphertext: Uint8Array;
}

/** Names the event that will carry a sealed secret; bound as additional data, so it cannot be moved to another event. */
export interface SecretPlace {
  readonly stream: string;
  readonly version: number;
  readonly kind: string;
}

// The part of KeysPort about the cluster key: who is given it, and its replacement. Errors as in port.ts.

/** A gateway that may know the cluster key. */
export interface ClusterKeyHolder {
  readonly node: string;
  /** Raw X25519. */
  readonly nodeKey: Uint8Array;
  /** SubjectPublicKeyInfo of its security module's wrapping key; none: it has no security module. */
  readonly tokenKey?: Uint8Array | undefined;
}

export interface ClusterKeyPort {
  /** This gateway's raw X25519 public key: what another one seals the cluster key to. */
  nodeKey(request: Record<never, never>): Promise<Uint8Array>;
  /** Gives a gateway the cluster key: sealed to its node key, in the vault. Done again it is the same. */
  giveClusterKey(request: ClusterKeyHolder): Promise<void>;
  /**
   * Replaces the cluster key, so that a removed gateway knows none that is in use; `holders` are all others. Asked again
   * with the same name it goes on where it broke off. Resolves when every value is wrapped with the new key, and series
   * `series` of the keys that every gateway knew (spool, status header) is begun.
   */
  replaceClusterKey(request: {
    replacement: string;
    series: number;
    holders: readonly ClusterKeyHolder[];
  }): Promise<{ wrapped: number }>;
  /** Another gateway has begun this series: mails are sealed to it from now on. */
  refreshSecrets(request: { series: number }): Promise<void>;
  /** Why this gateway does not get the cluster key to where the log says; empty: nothing is in its way. */
  masterKeyProblem(request: Record<never, never>): Promise<string>;
  /** How far a replacement is that runs here; null when none does. */
  replacementProgress(request: Record<never, never>): Promise<{ done: number; of: number } | null>;
}

// The part of KeysPort about partners' passwords, and the links and orders that carry them. Errors as in port.ts.

/**
 * What a token is for: answering a PDF, choosing a password after an invitation, a session of the portal; the gateway's own
 * password for a server, which stands in the log as a token; the same for the sign-in of operators, and what their browsers
 * hold between two steps of it.
 */
export type TokenPurpose =
  | 'pdf-reply'
  | 'pdf-invitation'
  | 'pdf-session'
  | 'sign-in-secret'
  | 'sign-in-ticket'
  | 'server-password';

/** A first password, or another one, with the account's private key locked by it. */
export interface ResetWebmailPassword {
  readonly password: SealedSecret;
  readonly lock: PasswordLock;
}

export interface OpenedWebmailAccount extends ResetWebmailPassword {
  /** What the webmail servers know the account by. */
  readonly name: string;
  /** Raw X25519. */
  readonly publicKey: Uint8Array;
  readonly key: SealedSecret;
}

export interface PasswordsPort {
  /** Makes a password for a PDF pair; only its sealed form leaves. `place` names the event that will carry it. */
  makePdfPassword(request: {
    form: PasswordForm;
    bits: number;
    subject: string;
    place: SecretPlace;
  }): Promise<SealedSecret>;
  /** Seals a password that a person chose; the caller has checked it against the policy. */
  sealPdfPassword(request: { password: string; subject: string; place: SecretPlace }): Promise<SealedSecret>;
  /** Whether that is the password of the event `version`; counting wrong ones is the caller's. */
  checkPdfPassword(request: { stream: string; version: number; password: string }): Promise<boolean>;
  /** For an operator: only behind the event `showing` (PdfPasswordShown) with a reason, recorded just now. */
  showPdfPassword(request: { stream: string; showing: number }): Promise<string>;
  /** What the webmail servers call the mailbox for the letters of this password; also when it was erased. */
  pdfMailboxName(request: { stream: string; version: number }): Promise<string>;
  /** Makes the key and the first password of a partner's mailbox. `place` names the event that will carry both. */
  openWebmailAccount(request: {
    address: string;
    form: PasswordForm;
    bits: number;
    place: SecretPlace;
  }): Promise<OpenedWebmailAccount>;
  /** Another password for the same key, which the event `opened` carries. */
  resetWebmailPassword(request: {
    stream: string;
    opened: number;
    form: PasswordForm;
    bits: number;
    place: SecretPlace;
  }): Promise<ResetWebmailPassword>;
  /** For the operator who has had it reset: only that of an event of this moment, by an operator, with a reason. */
  showWebmailPassword(request: { stream: string; version: number }): Promise<string>;
  /** Encrypts and authenticates what a link carries; opened by every gateway of the cluster. */
  sealToken(request: { purpose: TokenPurpose; data: Uint8Array }): Promise<string>;
  /** `malformed` for whatever was not sealed here for that purpose. */
  openToken(request: { purpose: TokenPurpose; token: string }): Promise<Uint8Array>;
  /** Signs an order to the external messenger (Ed25519); the public key, raw, is what the messenger knows. */
  signOrder(request: { data: Uint8Array }): Promise<{ signature: Uint8Array; publicKey: Uint8Array }>;
}

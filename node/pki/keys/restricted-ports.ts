/**
 * The calls to the `keys` process that only `protect` may make, on a dedicated socket: external users' passwords in
 * plaintext.
 *
 * Other processes cannot use this port. Logins are checked inside `keys` (`checkPdfPassword`), and an operator sees a
 * password only after a reason is recorded (`showPdfPassword`). Both are in `port.ts`, which also documents the errors.
 */

import type { PasswordLock } from '#domain/partners/webmail/password-lock.ts';
import type { SealedSecret } from '#domain/pki/keys/sealed-secret.ts';
import type { SignInMethod } from '#domain/policy/sign-in-methods.ts';
import type { Methods } from '#node/platform/ipc/port.ts';

export interface PdfMailbox {
  /** The mailbox's name on the webmail servers. */
  readonly name: string;
  /** Raw X25519. */
  readonly publicKey: Uint8Array;
  /** The private key, locked with the password. */
  readonly lock: PasswordLock;
}

export type CodeKeys = Readonly<Record<Exclude<SignInMethod, 'password'>, Uint8Array>>;

export interface PdfKeysPort {
  /** The password in event `version` of the stream of a pair (a sender and a recipient who share a password). */
  pdfPassword(request: { stream: string; version: number }): Promise<string>;
  /** The mailbox for reading online the messages sent with this password. */
  pdfMailbox(request: { stream: string; version: number }): Promise<PdfMailbox>;
  /** The gateway-generated password in event `version` of a webmail account. */
  webmailPassword(request: { stream: string; version: number }): Promise<string>;
  /** An account's key for one sign-in method, in PKCS#8. `createdVersion` is the version of the event that created the account. */
  webmailPrivateKey(request: {
    stream: string;
    createdVersion: number;
    method: SignInMethod;
  }): Promise<Uint8Array>;
  /** The raw public keys for the messages that a code opens. */
  webmailCodeKeys(request: { stream: string; createdVersion: number }): Promise<CodeKeys>;
  /** The key from which webmail servers derive account names. */
  webmailNameKey(request: Record<never, never>): Promise<Uint8Array>;
  /** The cluster secret for one purpose, such as one-time codes. It outlasts a rotation, and webmail servers never get it. */
  signInSecret(request: { purpose: 'codes' | 'links' | 'add-in' | 'proofs' }): Promise<Uint8Array>;
}

export const PDF_KEYS_METHODS: Methods<PdfKeysPort> = {
  pdfPassword: true,
  pdfMailbox: true,
  webmailPassword: true,
  signInSecret: true,
  webmailPrivateKey: true,
  webmailCodeKeys: true,
  webmailNameKey: true,
};

// The calls to the `keys` process that only `web` may make, on a dedicated socket. Decision records hold subjects and
// attachment names, for replays and for testing draft rules on past mail (node/storage/decisions/).

export interface WebKeysPort {
  /** `box` is the start of the file. Rejects with `malformed` if it is not sealed to this cluster. */
  openDecisionFileKey(request: { box: Uint8Array }): Promise<Uint8Array>;
  /** Seals the private key of a shared TLS certificate under a new data key, which no removed gateway knows. */
  sealServerKey(request: { pkcs8: Uint8Array }): Promise<SealedSecret>;
  /** Rejects with `malformed` for any secret that `sealServerKey` did not seal. */
  openServerKey(request: { secret: SealedSecret }): Promise<Uint8Array>;
}

export const WEB_KEYS_METHODS: Methods<WebKeysPort> = {
  sealServerKey: true,
  openServerKey: true,
  openDecisionFileKey: true,
};

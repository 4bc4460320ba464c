/**
 * What `protect` alone may ask of the `keys` process, on a socket of its own: external users' passwords in plaintext.
 *
 * The other processes never get a password in clear by this port: a login is compared inside `keys`
 * (`checkPdfPassword`), and an operator sees one only behind a recorded reason (`showPdfPassword`), both in `port.ts`.
 * Errors as there.
 */
import type { PasswordLock } from '#domain/partners/webmail/password-lock.ts';

export interface PdfMailbox {
  /** What the webmail servers know it by. */
  readonly name: string;
  /** Raw X25519. */
  readonly publicKey: Uint8Array;
  /** The private key under the password. */
  readonly lock: PasswordLock;
}

export interface PdfKeysPort {
  /** The password that the event `version` of the pair's stream carries. */
  pdfPassword(request: { stream: string; version: number }): Promise<string>;
  /** Where letters are read online that were sent with this password. */
  pdfMailbox(request: { stream: string; version: number }): Promise<PdfMailbox>;
  /** The password from inside that the event `version` of a webmail account carries. */
  webmailPassword(request: { stream: string; version: number }): Promise<string>;
  /** For the webmail servers, which name accounts with it. */
  webmailNameKey(request: Record<never, never>): Promise<Uint8Array>;
}

// What `web` alone may ask of the `keys` process, on a socket of its own: the key of a file with records of decisions. They
// hold subjects and names of attachments, for replays and for a draft that is tried on old mail (node/storage/decisions/).

export interface DecisionKeysPort {
  /** `box`: in front of the file. `malformed` when it is not sealed to this cluster. */
  openRecords(request: { box: Uint8Array }): Promise<Uint8Array>;
}

/** The part of KeysPort about partners' passwords, and the links and orders that carry them. Errors as in port.ts. */
import type { PasswordForm } from '#domain/partners/pdf/password-form.ts';
import type { PasswordLock } from '#domain/partners/webmail/password-lock.ts';
import type { SealedSecret, SecretPlace } from './secret-shapes.ts';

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

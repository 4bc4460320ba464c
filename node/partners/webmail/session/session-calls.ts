/** What the process of one session may ask of the webmail server: all of it is about its own mailbox. */

import type { Language } from '#domain/kernel/language.ts';
import type { PasswordLock } from '#domain/partners/webmail/password-lock.ts';
import type { ComposeCalls } from '#node/partners/webmail/compose/compose-calls.ts';
import type { SharedSettings } from '#node/partners/webmail/protocol/shared-settings.ts';
import type { ItemRow } from '#node/partners/webmail/store/mailbox-rows.ts';
import type { SignIn } from '#node/partners/webmail/store/owner-row.ts';

/** No session lasts longer. */
export const SESSION_MS_MAX = 12 * 3_600_000;

/** What a session begins with. */
export interface SessionStart {
  readonly id: string;
  /** Where it listens. */
  readonly socket: string;
  readonly key: string;
  /** Null: there is no such account, and no password opens it. */
  readonly lock: PasswordLock | null;
  /** The password from inside is still in force: it has to be changed first. */
  readonly mustChange: boolean;
  /** It holds letters that went out as PDF: there is no account, and the password is that of the PDF. */
  readonly ofPdf: boolean;
  readonly publicKey: string;
  /** The second factor, a sealed box; null: none is set up. */
  readonly second: string | null;
  /** The sealed files of its mailbox. */
  readonly folder: string;
  /** Its own: what the partner writes is put there, sealed. */
  readonly written: string;
  readonly shared: SharedSettings;
  /** Of this machine, against the gateways' clock: the codes of an app depend on the minute. */
  readonly clockLateMs: number;
}

export interface ListedSignIn extends SignIn {
  readonly isOpen: boolean;
}

export interface SessionCalls extends ComposeCalls {
  start(params: Record<never, never>): Promise<SessionStart>;
  /** In no order. */
  items(params: Record<never, never>): Promise<readonly ItemRow[]>;
  /** False: there is no such letter; its sender may just have taken it back. */
  mark(params: { readonly name: string; readonly what: 'read' | 'answered' | 'gone' }): Promise<boolean>;
  /** For its reader only. */
  setNew(params: { readonly name: string; readonly is: boolean }): Promise<void>;
  /** Ends the other sessions of the mailbox. */
  choose(params: { readonly lock: PasswordLock }): Promise<void>;
  /** Password and second factor were right. `about`: a sealed box for the list of sign-ins. */
  opened(params: { readonly about: string }): Promise<void>;
  /** Counts like a wrong password. */
  wrongCode(params: Record<never, never>): void;
  /** To be mailed to the partner from inside; false: no gateway has been here for a while. */
  mailCode(params: { readonly code: string; readonly language: Language }): boolean;
  /** A sealed box; null takes it off. */
  keepSecond(params: { readonly sealed: string | null }): Promise<void>;
  /** Newest first. */
  signIns(params: Record<never, never>): Promise<readonly ListedSignIn[]>;
  /** Another session of the same mailbox, or this one. */
  endSession(params: { readonly id: string }): Promise<void>;
  /** Removes everything, on all servers, and tells the gateways. */
  closeAccount(params: Record<never, never>): Promise<void>;
}

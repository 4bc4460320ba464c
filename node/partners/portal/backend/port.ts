/**
 * The portal's interface to its back end in the `protect` process.
 *
 * The portal holds no keys and no sessions. The back end decides on every link, password and session, so any gateway of a
 * cluster can continue what another began. Expected failures are returned as values; `unavailable` means try again later
 * (no quorum, or a process is restarting).
 */

import type { Language } from '#domain/kernel/language.ts';
import type { PasswordProblem } from '#domain/partners/pdf/password-form.ts';
import type { Branding } from '#node/partners/page-kit/branding.ts';

/** Name of the listener that an answer comes from, for rules and the trace. */
export const PORTAL_LISTENER = 'portal';

/** A link before anyone has signed in. */
export type LinkState =
  | { readonly kind: 'unknown' | 'unavailable' }
  | { readonly kind: 'expired'; readonly branding: Branding; readonly language: Language }
  | {
      readonly kind: 'reply' | 'invitation';
      readonly branding: Branding;
      readonly language: Language;
      /** The message's sender. Shown only for an invitation, which names the sender anyway. */
      readonly sender: string;
      /** What a chosen password needs at least. */
      readonly charactersMin: number;
      /** When the partner chose the password that is asked for, after the letter was written; null = the letter's own. */
      readonly chosenAtMs: number | null;
    };

export type SignInResult =
  | { readonly kind: 'signed-in'; readonly session: string; readonly messageKey: string }
  /** The password is right; a code was mailed, which `confirm` takes with this. */
  | { readonly kind: 'code'; readonly pending: string }
  | { readonly kind: 'wrong' | 'unknown' | 'expired' | 'unavailable' }
  /** Not looked at; milliseconds to wait. */
  | { readonly kind: 'locked'; readonly waitMs: number };

/** `elsewhere`: signed in with the password of an old letter, which must not change the one in force. */
export type PasswordResult =
  | { readonly kind: 'registered' | 'unknown' | 'expired' | 'used' | 'elsewhere' | 'unavailable' }
  | { readonly kind: 'refused'; readonly problem: PasswordProblem };

/** Whose session it is, for one page; `session` is the same one, used now. */
export type SessionView =
  | { readonly kind: 'ended' | 'unavailable' }
  | {
      readonly kind: 'valid';
      readonly session: string;
      /** Digest that names the letter: in the address of each page, and in the name of its cookie. */
      readonly messageKey: string;
      /** Digest that names the session, for what the browser keeps for as long as it lasts. */
      readonly name: string;
      /** Stands in every form: a page of another site cannot know it. */
      readonly formToken: string;
      readonly sender: string;
      readonly recipient: string;
      readonly subject: string;
      readonly messageId: string;
      readonly sentAtMs: number;
      readonly language: Language;
      readonly branding: Branding;
      readonly charactersMin: number;
    };

export interface EarlierReply {
  readonly atMs: number;
  readonly attachments: number;
  readonly sizeBytes: number;
}

export interface Submission {
  readonly session: string;
  /** Made with the form; the same one again with the same content is the same answer. */
  readonly submission: string;
  /** Digest of text and files. */
  readonly content: string;
  /** Name of the sealed upload in the portal's folder. */
  readonly upload: string;
  /** Where the mail begins in it: what stands before (files that came before the text) belongs behind its end. */
  readonly beginsAt: number;
  readonly attachments: number;
}

export interface PortalBackend {
  open(request: { link: string }): Promise<LinkState>;
  /** `address`: of the browser, as far as the portal can tell. */
  signIn(request: { link: string; password: string; address: string }): Promise<SignInResult>;
  /** Behind the password, where the policy wants a code. */
  confirm(request: { pending: string; code: string; address: string }): Promise<SignInResult>;
  register(request: { link: string; password: string }): Promise<PasswordResult>;
  view(request: { session: string }): Promise<SessionView>;
  changePassword(request: { session: string; password: string }): Promise<PasswordResult>;
  setLanguage(request: { session: string; language: Language }): Promise<void>;
  earlier(request: { session: string }): Promise<readonly EarlierReply[]>;
  /** Ends it on all gateways, whoever has a copy. */
  signOut(request: { session: string }): Promise<{ readonly kind: 'ended' | 'unavailable' }>;
  /** `sent` when the answer and the partner's copy are on stable storage; also when they were before. */
  submit(request: Submission): Promise<{ readonly kind: 'sent' | 'ended' | 'unavailable' }>;
}

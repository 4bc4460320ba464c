/** What the pages of one session share. */
import type { KeyObject } from 'node:crypto';
import type { FastifyReply, FastifyRequest } from 'fastify';
import type { Language } from '#domain/kernel/language.ts';
import type { Frame } from '#node/partners/page-kit/frame.ts';
import type { OpenMailbox } from '#node/partners/webmail/mailbox/open-mailbox.ts';
import type { SecondFactor } from '#node/partners/webmail/mailbox/second-factor.ts';
import type { ParentCalls } from '#node/platform/runtime/parent-calls.ts';
import type { SessionStart } from './session-calls.ts';

/** What the process for browsers brings when somebody signs in. */
export interface SignInForm {
  readonly address: string;
  readonly password: string;
  /** Where to go then, below the root. */
  readonly next: string;
  readonly language: Language;
  /** As it calls itself, and where it is. */
  readonly browser: string;
  readonly peer: string;
}

export interface Session {
  /** `address` as the partner has typed it, `peer` the browser's network address: empty until then. */
  readonly start: SessionStart & { readonly address: string; readonly peer: string };
  readonly parent: ParentCalls;
  readonly mailbox: () => OpenMailbox;
  /** In every form: a page of another site cannot know it. */
  readonly formToken: string;
  mustChange: boolean;
  /** Where the partner goes when the password is changed: to the letter whose link it was. */
  nextPath: string;
  /** PKCS#8; to lock it with another password. */
  readonly privateKey: () => Buffer;
  readonly boxKey: () => KeyObject;
  /** Again, before something that cannot be taken back. */
  isPassword(password: string): Promise<boolean>;
  setPassword(password: string): Promise<void>;
  readonly secondFactor: () => SecondFactor;
  setSecondFactor(factor: SecondFactor): Promise<void>;
  frame(request: FastifyRequest, returnPath: string | null): Frame;
  /** When the answer is out, the process ends, and with it all that was readable. */
  endAfter(reply: FastifyReply): void;
}

/** What the process for browsers says of each request. */
export const KEY_HEADER = 'x-sealgate-session';
export const LANGUAGE_HEADER = 'x-sealgate-language';

/** Null when it was not sent by a page of this session. */
export function formOf(
  request: FastifyRequest,
  { formToken }: Pick<Session, 'formToken'>,
): URLSearchParams | null {
  const fields = request.body;
  return fields instanceof URLSearchParams && fields.get('token') === formToken ? fields : null;
}

/** Sent messages that no gateway has yet, by their names in the mailbox. */
export async function waitingNames(parent: ParentCalls): Promise<readonly string[]> {
  return (await parent.call<readonly string[]>('waiting', {})).map((id) => `s.${id}`);
}

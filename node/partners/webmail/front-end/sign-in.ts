/** Signs a visitor in: starts a session process, passes it the password or code, and sets the cookie. */
import { randomBytes } from 'node:crypto';
import type { FastifyReply, FastifyRequest } from 'fastify';
import type { SignInError } from '#node/partners/webmail/pages/sign-in-pages.ts';
import { MAILBOX_NAME } from '#node/partners/webmail/protocol/delivery.ts';
import type { SignInForm, SignInRefusal } from '#node/partners/webmail/session/session.ts';
import type { FrontEndCalls } from './front-end-calls.ts';
import { callSession } from './session-proxy.ts';
import { getSharedSettings, type Site } from './site.ts';
import { deriveMailboxName, networkDigest } from './visitor.ts';

export const PASSWORD_CHARS_MAX = 1000;
const USER_AGENT_CHARS_MAX = 500;
const COOKIE_BYTES = 32;

type SessionStartResult = Awaited<ReturnType<FrontEndCalls['beginSession']>>;
type SubmittedForm = Pick<SignInForm, 'address' | 'password' | 'code' | 'addressCode' | 'isInvited' | 'next'>;

export interface SignInFailure {
  readonly status: number;
  readonly problem: SignInError;
}

export const toSignInFailure = (kind: SignInRefusal): SignInFailure => ({
  status: kind === 'unavailable' ? 503 : 403,
  problem: { kind },
});

/** Returns the path to continue with, relative to the root. `link` is the token of the link that led to a code. */
export async function attemptSignIn(
  site: Site,
  request: FastifyRequest,
  reply: FastifyReply,
  form: SubmittedForm,
  link = '',
): Promise<string | SignInFailure> {
  const { parent, visitors } = site;
  const { address, code, next } = form;
  const secret = getSecretKind(form);
  const shared = await getSharedSettings(site);
  if (!shared) return { status: 503, problem: { kind: 'notReady' } };
  const previousCookieDigest = visitors.getBrowserDigest(request);
  let started: SessionStartResult | null = await parent.beginSession({
    mailbox: code?.grant.mailbox ?? deriveMailboxName(address, shared.nameKey),
    network: networkDigest(request.ip, shared.nameKey),
    item: /^letters\/(.+)$/.exec(next)?.[1] ?? '',
    secret,
    previousCookieDigest,
  });
  let refusal: SignInRefusal = 'wrong';
  while (started?.kind === 'started') {
    const { id } = started;
    const result = await callSession(started, 'open', {
      ...form,
      language: visitors.getLanguage(request),
      browser: (request.headers['user-agent'] ?? '').slice(0, USER_AGENT_CHARS_MAX),
      peer: request.ip,
    }).catch(() => 'unavailable' as const); // The session process has failed.
    if (result === 'complete' || result === 'secondFactor') {
      const origin = MAILBOX_NAME.test(address) ? address : link;
      const cookieDigest = visitors.setSessionCookie(
        reply,
        randomBytes(COOKIE_BYTES).toString('base64url'),
        origin,
      );
      await parent.completeSignIn({ id, cookieDigest, previousCookieDigest });
      return result === 'complete' ? next : 'second';
    }
    if (result !== 'wrong') refusal = result;
    started = await parent.tryNextMailbox({ id });
  }
  if (started === null) return toSignInFailure(refusal);
  if (started.kind !== 'wait') return { status: 503, problem: started };
  reply.header('retry-after', Math.ceil(started.waitMs / 1000));
  return {
    status: 429,
    problem: { kind: secret === 'password' ? 'locked' : 'rateLimited', waitMs: started.waitMs },
  };
}

function getSecretKind({ code, addressCode }: SubmittedForm): 'link-code' | 'address-code' | 'password' {
  if (code) return 'link-code';
  return addressCode === undefined ? 'password' : 'address-code';
}

/** Signs a partner in to the portal: with the PDF password and any second factor, with a code, or from an earlier session. */

import { ipLockedUntil, logIn, recordIpAttempt } from '#node/partners/pdf-passwords/pair-login.ts';
import type { CodeSent, PortalBackend, SignedIn, SignInResult } from '#node/partners/portal/backend/port.ts';
import type { Request } from '#node/platform/ipc/port.ts';
import { type BackendDeps, createMeta } from './backend-deps.ts';
import { getLanguage, openLinkToken, openValidLink } from './links.ts';
import { getMessageKey, newSession, type PortalSession, sealSession } from './portal-session.ts';
import { checkCode, findCodeAccount, sendCode } from './second-factor.ts';
import { continueSession } from './session-validity.ts';
import { allowedCodeMethods, sendSignInCode, verifySignInCode } from './sign-in-codes.ts';
import { ignoreUnavailable, orUnavailable } from './unavailable.ts';

export async function signInWithPassword(
  deps: BackendDeps,
  { link: token, password, address }: Request<PortalBackend['signIn']>,
): Promise<SignInResult> {
  const { models, ledger, nowMs } = deps;
  const opened = await openLinkToken(deps, 'pdf-reply', token);
  if (!opened) return { kind: 'unknown' };
  if (opened.expired) return { kind: 'expired' };
  const { link } = opened;
  const pair = { sender: link.sender, recipient: link.recipient };
  return orUnavailable(async () => {
    const lockedUntilMs = await ipLockedUntil(ledger, address, pair, nowMs());
    if (lockedUntilMs > 0) return lockedResult(deps, lockedUntilMs);
    const meta = createMeta(deps, link.recipient, 'portal');
    const needsCode = models.pdf.policy.secondFactor === 'mail';
    const credentials = {
      password,
      messageSentAtMs: link.sentAtMs,
      offlinePasswordNumber: link.password,
    };
    const result = await logIn(deps, pair, credentials, meta, !needsCode);
    if (result.kind === 'unavailable') return result;
    if (result.kind === 'locked') return lockedResult(deps, result.untilMs);
    await recordIpAttempt(ledger, address, result.kind === 'authenticated' ? 'correct' : 'wrong', meta);
    if (result.kind === 'wrong') return { kind: 'wrong' };
    const portalSession = newSession(link, token, result.passwordVersion, nowMs());
    if (needsCode)
      return {
        kind: 'code',
        pending: await sendCode(deps, portalSession, getLanguage(models, portalSession)),
      };
    return signedInResult(deps, portalSession);
  });
}

export async function confirmSecondFactor(
  deps: BackendDeps,
  { pending, code, address }: Request<PortalBackend['confirm']>,
): Promise<SignInResult> {
  const { ledger, nowMs } = deps;
  const pair = await findCodeAccount(deps, pending);
  if (!pair) return { kind: 'expired' };
  const lockedUntilMs = await ipLockedUntil(ledger, address, pair, nowMs());
  if (lockedUntilMs > 0) return lockedResult(deps, lockedUntilMs);
  const meta = createMeta(deps, 'code', 'portal');
  const result = await checkCode(deps, pending, code, meta);
  if (result.kind === 'locked') return lockedResult(deps, result.untilMs);
  if (result.kind === 'expired') return { kind: 'expired' };
  await recordIpAttempt(ledger, address, result.kind === 'authenticated' ? 'correct' : 'wrong', meta);
  if (result.kind === 'wrong') return { kind: 'wrong' };
  return signedInResult(deps, result.session);
}

export async function requestSignInCode(
  deps: BackendDeps,
  { link: token, method, language }: Request<PortalBackend['sendCode']>,
): Promise<CodeSent> {
  const link = await openValidLink(deps, token);
  if (!link || !allowedCodeMethods(deps.models, link).includes(method)) return { kind: 'unavailable' };
  return sendSignInCode(deps, link, method, language);
}

export async function signInWithCode(
  deps: BackendDeps,
  { link: token, method, code }: Request<PortalBackend['signInWithCode']>,
): Promise<SignInResult> {
  const link = await openValidLink(deps, token);
  if (!link || !allowedCodeMethods(deps.models, link).includes(method)) return { kind: 'unknown' };
  const kind = await verifySignInCode(deps, link, method, code);
  return kind === 'correct'
    ? signedInResult(deps, { ...newSession(link, token, 0, deps.nowMs()), method })
    : { kind };
}

export async function resumeSession(
  deps: BackendDeps,
  { link: token, sessions }: Request<PortalBackend['resume']>,
): Promise<SignedIn | null> {
  const link = await openValidLink(deps, token);
  if (!link) return null;
  const message = { link, token, codes: allowedCodeMethods(deps.models, link) };
  const continuedSessions = await Promise.all(
    sessions.map((sessionToken) => continueSession(deps, sessionToken, message).catch(ignoreUnavailable)),
  );
  const bestSession =
    continuedSessions.find((candidate) => candidate && !candidate.method) ?? continuedSessions.find(Boolean);
  return bestSession ? signedInResult(deps, bestSession) : null;
}

async function signedInResult(deps: BackendDeps, portalSession: PortalSession): Promise<SignedIn> {
  return {
    kind: 'signed-in',
    session: await sealSession(deps.keys, portalSession),
    messageKey: getMessageKey(portalSession),
  };
}

function lockedResult(deps: BackendDeps, untilMs: number): SignInResult {
  return { kind: 'locked', waitMs: Math.max(1000, untilMs - deps.nowMs()) };
}

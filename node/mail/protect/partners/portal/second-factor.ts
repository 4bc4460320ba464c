/**
 * Two-factor authentication for the portal: after a correct password, a code is emailed to the external user.
 *
 * The pending state is sealed and stored in the browser, so that any gateway can continue. Each attempt counts towards
 * the account lockout. A code is single-use: any later sign-in invalidates it. A gateway that works offline does not learn
 * of sign-ins elsewhere, so it accepts only its own codes, and no other gateway accepts those. A pair is one sender and
 * one recipient, who share a PDF password.
 */

import { createHash, randomInt, timingSafeEqual } from 'node:crypto';
import { z } from 'zod';
import { foldStream } from '#domain/kernel/decider.ts';
import type { Language } from '#domain/kernel/language.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { codeNotice } from '#domain/partners/notices/code-notice.ts';
import { pdfAccessDecider, pdfAccessStream } from '#domain/partners/pdf/pdf-access.ts';
import { type NoticePorts, sendNotice } from '#node/mail/notices/send-notice.ts';
import type { WriteSystemMail } from '#node/mail/notices/system-mail.ts';
import { openJsonToken } from '#node/partners/pdf-passwords/link-token.ts';
import type { PairId } from '#node/partners/pdf-passwords/pair-passwords.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { type CommandMeta, execute } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { type PortalSession, sessionSchema } from './portal-session.ts';

const CODE_DIGITS = 8; // The lockout allows about twenty guesses a day.
const CODE_VALID_MINUTES = 10; // Long enough for a retry after greylisting.

const pendingSchema = z.strictObject({
  v: z.literal(1),
  kind: z.literal('code'),
  session: sessionSchema,
  /** SHA-256, base64url. */
  code: z.string(),
  /** When the code was issued. */
  madeAtMs: z.number(),
  /** The gateway that sent the code while it was offline. */
  gateway: z.string().optional(),
});

export interface SecondFactorDeps extends NoticePorts {
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append' | 'offline'>;
  readonly keys: Pick<KeysPort, 'sealToken' | 'openToken'>;
  readonly write: WriteSystemMail;
  readonly node: string;
}

const isOffline = async ({ ledger }: SecondFactorDeps): Promise<boolean> =>
  (await ledger.offline.status()).active;

const hashCode = (code: string, session: PortalSession): Buffer =>
  createHash('sha256').update(`${code}|${session.formToken}|${session.openedAtMs}`).digest();

/** Emails a code and returns the token that the browser must present with it. Resolves once the message is queued. */
export async function sendCode(
  deps: SecondFactorDeps,
  session: PortalSession,
  language: Language,
): Promise<string> {
  const code = String(randomInt(10 ** CODE_DIGITS)).padStart(CODE_DIGITS, '0');
  const nowMs = deps.nowMs();
  const { writer, recipient } = session;
  const id = hashCode(code, session).toString('base64url');
  await sendNotice(deps, {
    id: `code ${id}`,
    spoolId: `${deps.node}.0.pdf-code`,
    kind: 'signInCode',
    language,
    to: recipient,
    signing: 'pdf',
    from: writer, // The only address here that the recipient knows.
    traceFields: { purpose: 'code' },
    content: codeNotice(language, { site: 'portal', code, minutes: CODE_VALID_MINUTES }),
  });
  const pending: z.infer<typeof pendingSchema> = {
    v: 1,
    kind: 'code',
    session,
    code: id,
    madeAtMs: nowMs,
    gateway: (await isOffline(deps)) ? deps.node : undefined,
  };
  return deps.keys.sealToken({ purpose: 'pdf-session', data: Buffer.from(JSON.stringify(pending)) });
}

export type CodeResult =
  | { readonly kind: 'authenticated'; readonly session: PortalSession }
  | { readonly kind: 'wrong' }
  /** Expired, already used or invalid. */
  | { readonly kind: 'expired' }
  | { readonly kind: 'locked'; readonly untilMs: number };

export async function checkCode(
  deps: SecondFactorDeps,
  token: string,
  code: string,
  meta: CommandMeta,
): Promise<CodeResult> {
  const pending = await openPending(deps, token);
  if (!pending || meta.atMs - pending.madeAtMs >= CODE_VALID_MINUTES * MINUTE_MS) return { kind: 'expired' };
  const { session, gateway } = pending;
  const isValidOnThisGateway = async (): Promise<boolean> =>
    gateway === undefined ? !(await isOffline(deps)) : gateway === deps.node;
  if (!(await isValidOnThisGateway())) return { kind: 'expired' };
  const stream = pdfAccessStream(session.pairSender, session.recipient);
  const accessState = foldStream(pdfAccessDecider, await deps.ledger.readStream(stream));
  if ((accessState.lastLogin ?? 0) >= pending.madeAtMs) return { kind: 'expired' };
  const stepMeta = (step: string): CommandMeta => ({ ...meta, requestId: `${meta.requestId}|code ${step}` });
  const attemptCommand = { type: 'AttemptPdfLogin', at: meta.atMs } as const;
  const attemptResult = await execute(
    deps.ledger,
    pdfAccessDecider,
    stream,
    attemptCommand,
    stepMeta('attempt'),
  );
  if (attemptResult.kind === 'refused') return { kind: 'locked', untilMs: accessState.lockedUntil };
  const submittedDigest = hashCode(code.replace(/[\s-]/g, ''), session);
  const expected = Buffer.from(pending.code, 'base64url');
  if (submittedDigest.length !== expected.length || !timingSafeEqual(submittedDigest, expected))
    return { kind: 'wrong' };
  const completeCommand = { type: 'CompletePdfLogin', at: meta.atMs } as const;
  await execute(deps.ledger, pdfAccessDecider, stream, completeCommand, stepMeta('success'));
  return (await isValidOnThisGateway()) ? { kind: 'authenticated', session } : { kind: 'expired' }; // The majority may have been lost meanwhile.
}

/** The account that a pending code belongs to; null if the token is invalid. */
export async function findCodeAccount(deps: SecondFactorDeps, token: string): Promise<PairId | null> {
  const pending = await openPending(deps, token);
  return pending && { sender: pending.session.pairSender, recipient: pending.session.recipient };
}

const openPending = ({ keys }: SecondFactorDeps, token: string) =>
  openJsonToken(keys, 'pdf-session', token, pendingSchema);

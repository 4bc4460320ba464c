/** A portal session. The back end seals it into the browser's cookie, so that any gateway can continue it. */

import { createHash } from 'node:crypto';
import { z } from 'zod';
import { foldStream } from '#domain/kernel/decider.ts';
import { pdfSessionStream, pdfSessionsDecider } from '#domain/partners/pdf/pdf-sessions.ts';
import { isSessionValid } from '#domain/partners/pdf/reply-passwords.ts';
import type { Outbox } from '#node/mail/protect/outbox/outbox.ts';
import type { PdfLink } from '#node/partners/pdf-passwords/link-token.ts';
import { openJsonToken } from '#node/partners/pdf-passwords/link-token.ts';
import { readPair } from '#node/partners/pdf-passwords/pair-passwords.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

/**
 * Which sessions of the portal are good: not too old, under a password that still counts, and not signed out.
 *
 * A sign-out is a fact in the log, so that a copy of the cookie ends on every gateway; while the log takes no changes it
 * waits in the outbox, and holds here at once.
 */
export interface SessionDeps {
  readonly ledger: Pick<LedgerPort, 'readStream'>;
  readonly keys: Pick<KeysPort, 'sealToken' | 'openToken'>;
  readonly outbox: Pick<Outbox, 'record' | 'holds'>;
  readonly nowMs: () => number;
}

const requestOf = (session: PortalSession): string => `portal sign-out|${sessionName(session)}`;

/** Null when it has ended. */
export async function validSession(deps: SessionDeps, token: string): Promise<PortalSession | null> {
  const nowMs = deps.nowMs();
  const session = await openSession(deps.keys, token, nowMs);
  if (!session || deps.outbox.holds(requestOf(session))) return null;
  const { pairSender, recipient, password, sentAtMs, openedAtMs } = session;
  const [pair, ended] = await Promise.all([
    readPair(deps.ledger, { sender: pairSender, recipient }),
    deps.ledger.readStream(pdfSessionStream(pairSender, recipient)),
  ]);
  const name = sessionName(session);
  if (foldStream(pdfSessionsDecider, ended).some((one) => one.session === name)) return null;
  const opened = { password, writtenAt: sentAtMs, openedAt: openedAtMs };
  return isSessionValid(pair, opened, nowMs) ? session : null;
}

/** Also when it has ended already. */
export async function endSession(deps: SessionDeps, token: string): Promise<void> {
  const session = await openSession(deps.keys, token, deps.nowMs());
  if (!session) return;
  const { pairSender, recipient } = session;
  const at = deps.nowMs();
  const expiresAt = endOfSession(session);
  const command = { type: 'EndPdfSession', session: sessionName(session), expiresAt, at } as const;
  const requestId = requestOf(session);
  const meta = { requestId, actor: `partner/${recipient}`, reason: 'signed out', atMs: at };
  await deps.outbox.record({
    of: 'pdf-session',
    pair: { sender: pairSender, recipient },
    command,
    meta,
  });
}

const SESSION_IDLE_MS = 2 * 3_600_000; // A long letter, written with interruptions.
const SESSION_ABSOLUTE_MS = 12 * 3_600_000;

export const sessionSchema = z.strictObject({
  v: z.literal(1),
  pairSender: z.string(),
  recipient: z.string(),
  writer: z.string(),
  messageId: z.string(),
  subject: z.string(),
  sentAtMs: z.number(),
  /** Version of the password it was opened with: another one ends it. */
  password: z.number().int(),
  formToken: z.string(),
  openedAtMs: z.number(),
  usedAtMs: z.number(),
});

export type PortalSession = z.infer<typeof sessionSchema>;

type Tokens = Pick<KeysPort, 'sealToken' | 'openToken'>;

const digestOf = (text: string): string => createHash('sha256').update(text).digest('base64url');

/** Names the letter in addresses and cookies of the browser: two letters side by side are two sessions. */
export const messageKeyOf = ({ formToken }: PortalSession): string =>
  digestOf(`letter|${formToken}`).slice(0, 16);

/** The same however often the cookie is renewed. */
export const sessionName = ({ formToken, openedAtMs }: PortalSession): string =>
  digestOf(`session|${formToken}|${openedAtMs}`).slice(0, 22);

/** When it ends at the latest. */
const endOfSession = ({ openedAtMs }: PortalSession): number => openedAtMs + SESSION_ABSOLUTE_MS;

/** `link`: as it stands in the address. The token of its forms is the same in every session of the same link. */
export function newSession(link: PdfLink, token: string, password: number, nowMs: number): PortalSession {
  const { sender: pairSender, recipient, writer, messageId, subject, sentAtMs } = link;
  const formToken = digestOf(`form|${token}`);
  const times = { openedAtMs: nowMs, usedAtMs: nowMs };
  return { v: 1, pairSender, recipient, writer, messageId, subject, sentAtMs, password, formToken, ...times };
}

export function sealSession(keys: Tokens, session: PortalSession): Promise<string> {
  return keys.sealToken({ purpose: 'pdf-session', data: Buffer.from(JSON.stringify(session)) });
}

/** Null when it is none, or has ended. */
async function openSession(keys: Tokens, token: string, nowMs: number): Promise<PortalSession | null> {
  const session = await openJsonToken(keys, 'pdf-session', token, sessionSchema);
  return session && nowMs - session.usedAtMs < SESSION_IDLE_MS && nowMs < endOfSession(session)
    ? session
    : null;
}

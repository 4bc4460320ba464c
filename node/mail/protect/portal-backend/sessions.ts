/**
 * Which sessions of the portal are good: not too old, under a password that still counts, and not signed out.
 *
 * A sign-out is a fact in the log, so that a copy of the cookie ends on every gateway; while the log takes no changes it
 * waits in the outbox, and holds here at once.
 */
import { foldStream } from '#domain/kernel/decider.ts';
import { isSessionGood } from '#domain/partners/pdf/letter-password.ts';
import { pdfSessionStream, pdfSessionsDecider } from '#domain/partners/pdf/pdf-sessions.ts';
import type { Outbox } from '#node/mail/protect/outbox/outbox.ts';
import { readPair } from '#node/partners/pdf-passwords/pair-passwords.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { endOfSession, openSession, type PortalSession, sessionName } from './portal-session.ts';

export interface SessionParts {
  readonly ledger: Pick<LedgerPort, 'readStream'>;
  readonly keys: Pick<KeysPort, 'sealToken' | 'openToken'>;
  readonly outbox: Pick<Outbox, 'record' | 'holds'>;
  readonly nowMs: () => number;
}

const requestOf = (session: PortalSession): string => `portal sign-out|${sessionName(session)}`;

/** Null when it has ended. */
export async function goodSession(parts: SessionParts, token: string): Promise<PortalSession | null> {
  const nowMs = parts.nowMs();
  const session = await openSession(parts.keys, token, nowMs);
  if (!session || parts.outbox.holds(requestOf(session))) return null;
  const { pairSender, recipient, password, sentAtMs, openedAtMs } = session;
  const [pair, ended] = await Promise.all([
    readPair(parts.ledger, { sender: pairSender, recipient }),
    parts.ledger.readStream(pdfSessionStream(pairSender, recipient)),
  ]);
  const name = sessionName(session);
  if (foldStream(pdfSessionsDecider, ended).some((one) => one.session === name)) return null;
  const opened = { password, writtenAt: sentAtMs, openedAt: openedAtMs };
  return isSessionGood(pair, opened, nowMs) ? session : null;
}

/** Also when it has ended already. */
export async function endSession(parts: SessionParts, token: string): Promise<void> {
  const session = await openSession(parts.keys, token, parts.nowMs());
  if (!session) return;
  const { pairSender, recipient } = session;
  const at = parts.nowMs();
  const expiresAt = endOfSession(session);
  const command = { type: 'EndPdfSession', session: sessionName(session), expiresAt, at } as const;
  const requestId = requestOf(session);
  const meta = { requestId, actor: `partner/${recipient}`, reason: 'signed out', atMs: at };
  await parts.outbox.record({
    of: 'pdf-session',
    pair: { sender: pairSender, recipient },
    command,
    meta,
  });
}

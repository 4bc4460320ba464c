/**
 * Checks, continues and ends portal sessions. A session is valid if it has not expired, its password is still current and it
 * has not been signed out.
 *
 * Sign-outs are recorded in the event log, so that a copied cookie is rejected on every gateway. While the log is not
 * writable, a sign-out waits in the outbox but takes effect here immediately.
 */

import { foldStream } from '#domain/kernel/decider.ts';
import {
  isSessionValid,
  pairVisibleTo,
  pdfPairStream,
  replyPasswords,
} from '#domain/partners/pdf/pdf-pair.ts';
import { pdfSessionStream, pdfSessionsDecider } from '#domain/partners/pdf/pdf-sessions.ts';
import type { PdfLink } from '#node/partners/pdf-passwords/link-token.ts';
import { readPair } from '#node/partners/pdf-passwords/pair-passwords.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { Outbox } from '#node/storage/pending/outbox.ts';
import {
  absoluteExpiryMs,
  getSessionId,
  newSession,
  openSession,
  type PortalSession,
  type TokenKeys,
} from './portal-session.ts';

export interface SessionDeps {
  readonly ledger: Pick<LedgerPort, 'readStream'>;
  readonly keys: TokenKeys;
  readonly outbox: Pick<Outbox, 'record' | 'has'>;
  readonly nowMs: () => number;
}

const signOutRequestId = (session: PortalSession): string => `portal sign-out|${getSessionId(session)}`;

/** Returns null if the session has ended. */
export async function loadValidSession(deps: SessionDeps, token: string): Promise<PortalSession | null> {
  const nowMs = deps.nowMs();
  const session = await openSession(deps.keys, token, nowMs);
  if (!session || deps.outbox.has(signOutRequestId(session))) return null;
  const { pairSender, recipient, password, sentAtMs, openedAtMs } = session;
  const [pair, signOuts] = await Promise.all([
    readPair(deps.ledger, { sender: pairSender, recipient }),
    deps.ledger.readStream(pdfSessionStream(pairSender, recipient)),
  ]);
  const sessionId = getSessionId(session);
  if (foldStream(pdfSessionsDecider, signOuts).some((signOut) => signOut.session === sessionId)) return null;
  if (session.method) return pair.passwords.length > 0 ? session : null; // An erased recipient has no passwords.
  const signIn = { password, sentAt: sentAtMs, openedAt: openedAtMs };
  return isSessionValid(pair, signIn, nowMs) ? session : null;
}

/** Idempotent. */
export async function endSession(deps: SessionDeps, token: string): Promise<void> {
  const session = await openSession(deps.keys, token, deps.nowMs());
  if (!session) return;
  const { pairSender, recipient } = session;
  const at = deps.nowMs();
  const expiresAt = absoluteExpiryMs(session);
  const command = { type: 'EndPdfSession', session: getSessionId(session), expiresAt, at } as const;
  const requestId = signOutRequestId(session);
  const meta = { requestId, actor: `partner/${recipient}`, reason: 'signed out', atMs: at };
  const pair = { sender: pairSender, recipient };
  await deps.outbox.record({ of: 'pdf-session', pair, command, meta });
}

interface OpenedLink {
  readonly link: PdfLink;
  /** The link as it appears in the URL. */
  readonly token: string;
  /** The methods that the message's rule allows. */
  readonly codes: readonly string[];
}

/** Continues a valid session for another message of the same pair, if the recipient's credentials also open it. */
export async function continueSession(
  deps: SessionDeps,
  sessionToken: string,
  { link, token, codes }: OpenedLink,
): Promise<PortalSession | null> {
  const existingSession = await loadValidSession(deps, sessionToken);
  if (!existingSession) return null;
  const { pairSender, recipient, password, method, openedAtMs } = existingSession;
  if (pdfPairStream(pairSender, recipient) !== pdfPairStream(link.sender, link.recipient)) return null;
  const pair = pairVisibleTo(await readPair(deps.ledger, link), link.password);
  const grantsAccess = method
    ? codes.includes(method)
    : replyPasswords(pair, link.sentAtMs).some(({ version }) => version === password);
  if (!grantsAccess) return null;
  const session = newSession(link, token, password, deps.nowMs());
  return { ...session, openedAtMs, name: getSessionId(existingSession), method };
}

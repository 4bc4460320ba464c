/**
 * A portal session. The back end seals it into the browser's cookie, so that any gateway can continue it.
 * A pair is one sender and one recipient, who share a PDF password.
 */

import { hash } from 'node:crypto';
import { z } from 'zod';
import { foldStream } from '#domain/kernel/decider.ts';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import {
  isSessionValid,
  pairVisibleTo,
  pdfPairStream,
  replyPasswords,
} from '#domain/partners/pdf/pdf-pair.ts';
import { pdfSessionStream, pdfSessionsDecider } from '#domain/partners/pdf/pdf-sessions.ts';
import { linkDetailsSchema, openJsonToken, type PdfLink } from '#node/partners/pdf-passwords/link-token.ts';
import { readPair } from '#node/partners/pdf-passwords/pair-passwords.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { Outbox } from '#node/storage/pending/outbox.ts';

/**
 * A session is valid if it has not expired, its password is still current and it has not been signed out.
 *
 * Sign-outs are recorded in the event log, so that a copied cookie is rejected on every gateway. While the log is not
 * writable, a sign-out waits in the outbox but takes effect here immediately.
 */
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

const SESSION_IDLE_MS = 2 * HOUR_MS; // Enough to write a long reply with interruptions.
const SESSION_ABSOLUTE_MS = 12 * HOUR_MS;

export const sessionSchema = z.strictObject({
  v: z.literal(1),
  /** The sender under which the PDF password is stored. */
  pairSender: z.string(),
  recipient: z.string(),
  /** The author of the message, to whom replies go. */
  writer: z.string(),
  messageId: z.string(),
  subject: z.string(),
  sentAtMs: z.number(),
  /** The version of the password used to sign in, or 0 if `method` is set. A password change ends the session. */
  password: z.number().int(),
  /** The recipient signed in with a one-time code instead. */
  method: z.enum(['sms', 'email']).optional(),
  /** The id of the session that this one continues for another message. They end together. */
  name: z.string().optional(),
  reply: linkDetailsSchema.pick({ name: true, to: true, cc: true, omitsSome: true }).optional(),
  /** Whether the latest reply used "reply all". */
  repliedToAll: z.boolean().optional(),
  formToken: z.string(),
  openedAtMs: z.number(),
  usedAtMs: z.number(),
});

export type PortalSession = z.infer<typeof sessionSchema>;

type TokenKeys = Pick<KeysPort, 'sealToken' | 'openToken'>;

const sha256Base64Url = (text: string): string => hash('sha256', text, 'base64url');

/** Identifies the message in URLs and cookies, so that two messages can be open side by side. */
export const getMessageKey = ({ formToken }: PortalSession): string =>
  sha256Base64Url(`letter|${formToken}`).slice(0, 16);

/** Stable across cookie renewals. */
export const getSessionId = ({ name, formToken, openedAtMs }: PortalSession): string =>
  name ?? sha256Base64Url(`session|${formToken}|${openedAtMs}`).slice(0, 22);

const absoluteExpiryMs = ({ openedAtMs }: PortalSession): number => openedAtMs + SESSION_ABSOLUTE_MS;

/** `token` is the link as it appears in the URL. All sessions for the same link share a form token. */
export function newSession(link: PdfLink, token: string, password: number, nowMs: number): PortalSession {
  const { sender: pairSender, recipient, writer, messageId, subject, sentAtMs } = link;
  const formToken = sha256Base64Url(`form|${token}`);
  const times = { openedAtMs: nowMs, usedAtMs: nowMs };
  const { password: _, codes: __, ...reply } = link.details ?? {};
  const hasReply = Object.values(reply).some((value) => value !== undefined);
  return {
    v: 1,
    pairSender,
    recipient,
    writer,
    messageId,
    subject,
    sentAtMs,
    reply: hasReply ? reply : undefined,
    password,
    formToken,
    ...times,
  };
}

/**
 * Continues a valid session for another message of the same pair, if the recipient's credentials also open it.
 * `codes` are the methods that its rule allows.
 */
export async function continueSession(
  deps: SessionDeps,
  sessionToken: string,
  {
    link,
    token,
    codes,
  }: { readonly link: PdfLink; readonly token: string; readonly codes: readonly string[] },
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

export function replyRecipients({ writer, reply }: PortalSession): { to: string[]; cc: string[] } {
  return { to: reply?.to ?? [writer], cc: reply?.cc ?? [] };
}

export function sealSession(keys: TokenKeys, session: PortalSession): Promise<string> {
  return keys.sealToken({ purpose: 'pdf-session', data: Buffer.from(JSON.stringify(session)) });
}

/** Returns null if the token is invalid or the session has expired. */
async function openSession(keys: TokenKeys, token: string, nowMs: number): Promise<PortalSession | null> {
  const session = await openJsonToken(keys, 'pdf-session', token, sessionSchema);
  if (!session) return null;
  return nowMs - session.usedAtMs < SESSION_IDLE_MS && nowMs < absoluteExpiryMs(session) ? session : null;
}

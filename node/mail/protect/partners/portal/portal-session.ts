/**
 * A portal session. The back end seals it into the browser's cookie, so that any gateway can continue it.
 * A pair is one sender and one recipient, who share a PDF password.
 */

import { hash } from 'node:crypto';
import { z } from 'zod';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { linkDetailsSchema, openJsonToken, type PdfLink } from '#node/partners/pdf-passwords/link-token.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';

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

export type TokenKeys = Pick<KeysPort, 'sealToken' | 'openToken'>;

const sha256Base64Url = (text: string): string => hash('sha256', text, 'base64url');

/** Identifies the message in URLs and cookies, so that two messages can be open side by side. */
export const getMessageKey = ({ formToken }: PortalSession): string =>
  sha256Base64Url(`letter|${formToken}`).slice(0, 16);

/** Stable across cookie renewals. */
export const getSessionId = ({ name, formToken, openedAtMs }: PortalSession): string =>
  name ?? sha256Base64Url(`session|${formToken}|${openedAtMs}`).slice(0, 22);

export const absoluteExpiryMs = ({ openedAtMs }: PortalSession): number => openedAtMs + SESSION_ABSOLUTE_MS;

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

export function replyRecipients({ writer, reply }: PortalSession): { to: string[]; cc: string[] } {
  return { to: reply?.to ?? [writer], cc: reply?.cc ?? [] };
}

export function sealSession(keys: TokenKeys, session: PortalSession): Promise<string> {
  return keys.sealToken({ purpose: 'pdf-session', data: Buffer.from(JSON.stringify(session)) });
}

/** Returns null if the token is invalid or the session has expired. */
export async function openSession(
  keys: TokenKeys,
  token: string,
  nowMs: number,
): Promise<PortalSession | null> {
  const session = await openJsonToken(keys, 'pdf-session', token, sessionSchema);
  if (!session) return null;
  return nowMs - session.usedAtMs < SESSION_IDLE_MS && nowMs < absoluteExpiryMs(session) ? session : null;
}

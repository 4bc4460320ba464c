/** A session of the portal: what the desk seals into the partner's cookie, so that every gateway knows it. */

import { createHash } from 'node:crypto';
import { z } from 'zod';
import type { PdfLink } from '#node/partners/pdf-passwords/link-token.ts';
import { openJsonToken } from '#node/partners/pdf-passwords/link-token.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';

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
export const letterOf = ({ formToken }: PortalSession): string =>
  digestOf(`letter|${formToken}`).slice(0, 16);

/** The same however often the cookie is renewed. */
export const sessionName = ({ formToken, openedAtMs }: PortalSession): string =>
  digestOf(`session|${formToken}|${openedAtMs}`).slice(0, 22);

/** When it ends at the latest. */
export const endOfSession = ({ openedAtMs }: PortalSession): number => openedAtMs + SESSION_ABSOLUTE_MS;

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
export async function openSession(keys: Tokens, token: string, nowMs: number): Promise<PortalSession | null> {
  const session = await openJsonToken(keys, 'pdf-session', token, sessionSchema);
  return session && nowMs - session.usedAtMs < SESSION_IDLE_MS && nowMs < endOfSession(session)
    ? session
    : null;
}

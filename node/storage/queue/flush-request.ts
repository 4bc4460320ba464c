/**
 * The request (send-request.ts) with which `receive` asks `send` to retry a domain's messages now. It has a folder of its own,
 * because `receive` is exposed to the Internet and must not be able to hold or delete mail.
 */
import { z } from 'zod';
import { type RequestKind, submitAndWait } from './send-request.ts';

const DOMAIN_CHARS_MAX = 255; // RFC 5321 §4.5.3.1.2

/** `.example.org` means the domain and all its subdomains. `waiting` is the number of messages being retried. */
export const FLUSH_REQUEST: RequestKind<{ domain: string }, { waiting: number }> = {
  suffix: '.asked',
  requestSchema: z.strictObject({ domain: z.string().min(1).max(DOMAIN_CHARS_MAX) }),
  responseSchema: z.strictObject({ waiting: z.number().int().nonnegative() }),
  timeoutMs: 3000, // The SMTP client is waiting. A flush of 100,000 queued messages takes 100 ms.
  afterTimeout: 'kept',
};

/** Returns the number of messages being retried, or null if `send` did not respond in time. */
export async function requestFlush(folder: string, domain: string): Promise<number | null> {
  const response = await submitAndWait(FLUSH_REQUEST, folder, { domain }, Date.now());
  return response?.waiting ?? null;
}

/**
 * Lets `receive` ask the sending process to retry a domain's messages now. Requests and responses are small files in a
 * dedicated folder, deleted by their reader.
 */

import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';

const DOMAIN_CHARS_MAX = 255; // RFC 5321 §4.5.3.1.2
const RESPONSE_TIMEOUT_MS = 3000; // The SMTP client is waiting. A flush of 100,000 queued messages takes 100 ms.
const POLL_MS = 25;

export const FLUSH_REQUEST_SUFFIX = '.asked';
const FLUSH_RESPONSE_SUFFIX = '.answer';

/** `.example.org` means the domain and all its subdomains. */
export const flushRequestSchema = z.strictObject({ domain: z.string().min(1).max(DOMAIN_CHARS_MAX) });

const flushResponseSchema = z.strictObject({ waiting: z.number().int().nonnegative() });

const writeJson = (path: string, value: object): void => replaceFile(path, JSON.stringify(value), FILE_MODE);

/**
 * Returns the number of messages being retried, or null if the sender did not respond in time; it flushes once it runs.
 * Rejects on a disk error.
 */
export async function requestFlush(folder: string, domain: string): Promise<number | null> {
  mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  const name = `${randomBytes(8).toString('hex')}${FLUSH_REQUEST_SUFFIX}`;
  const responsePath = join(folder, `${name}${FLUSH_RESPONSE_SUFFIX}`);
  writeJson(join(folder, name), flushRequestSchema.parse({ domain }));
  const deadlineMs = performance.now() + RESPONSE_TIMEOUT_MS;
  while (performance.now() < deadlineMs) {
    try {
      const { waiting } = flushResponseSchema.parse(JSON.parse(readFileSync(responsePath, 'utf8')));
      rmSync(responsePath, { force: true });
      return waiting;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    }
    await sleep(POLL_MS);
  }
  return null;
}

export function writeFlushResponse(folder: string, requestFileName: string, waiting: number): void {
  writeJson(join(folder, `${requestFileName}${FLUSH_RESPONSE_SUFFIX}`), { waiting });
}

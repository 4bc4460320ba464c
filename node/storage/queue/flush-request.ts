/**
 * What `receive` may ask the sending process: to try the mails for a domain now. A question and its answer are small files in a
 * folder that holds nothing else; whoever reads one removes it.
 */

import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { z } from 'zod';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';

const DOMAIN_CHARS_MAX = 255; // RFC 5321 §4.5.3.1.2
const ANSWER_MS_MAX = 3000; // The client waits for it. With 100,000 waiting mails it takes a tenth of a second.
const POLL_MS = 25;

export const QUESTION_SUFFIX = '.asked';
const ANSWER_SUFFIX = '.answer';

/** `.example.org` stands for the domain and all below it. */
export const questionSchema = z.strictObject({ domain: z.string().min(1).max(DOMAIN_CHARS_MAX) });

const answerSchema = z.strictObject({ waiting: z.number().int().nonnegative() });

function put(path: string, value: object): void {
  writeFileSync(`${path}.tmp`, JSON.stringify(value), { mode: FILE_MODE });
  renameSync(`${path}.tmp`, path);
}

/** How many mails are tried now; null: the sender has not said it in time, and does it when it runs. Rejects when the disk does. */
export async function askQueue(folder: string, domain: string): Promise<number | null> {
  mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  const name = `${randomBytes(8).toString('hex')}${QUESTION_SUFFIX}`;
  const answer = join(folder, `${name}${ANSWER_SUFFIX}`);
  put(join(folder, name), questionSchema.parse({ domain }));
  for (const untilMs = performance.now() + ANSWER_MS_MAX; performance.now() < untilMs; await wait(POLL_MS)) {
    try {
      const { waiting } = answerSchema.parse(JSON.parse(readFileSync(answer, 'utf8')));
      rmSync(answer, { force: true });
      return waiting;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    }
  }
  return null;
}

export function writeQueueAnswer(folder: string, question: string, waiting: number): void {
  put(join(folder, `${question}${ANSWER_SUFFIX}`), { waiting });
}

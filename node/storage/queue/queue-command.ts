/**
 * Commands to the sending process: small JSON files in a folder, the only way others can talk to it.
 *
 * The file is complete when it has its name. The sender obeys in the order of the names and removes each file when
 * its effect is durable; a command for a mail that has left meanwhile does nothing. A caller that wants the result creates an
 * empty result file first, which the sender fills and the caller removes.
 */

import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { z } from 'zod';
import type { Layout } from '#node/platform/config/layout.ts';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { isQueueId } from './queue-header.ts';

const DOMAIN_CHARS_MAX = 255; // RFC 5321 §4.5.3.1.2
const BY_CHARS_MAX = 200;
const REASON_CHARS_MAX = 500;
const RESULT_TIMEOUT_MS = 7000; // Below the time that another gateway waits for this one.
const POLL_MS = 20;

const by = z.string().max(BY_CHARS_MAX);
const why = { by, reason: z.string().max(REASON_CHARS_MAX).optional() };
const queueId = z.string().refine(isQueueId, 'not a queue id');
const domain = z.string().min(1).max(DOMAIN_CHARS_MAX);

export const queueCommandSchema = z.discriminatedUnion('command', [
  /** Try it now. */
  z.strictObject({ command: z.literal('retry'), queueId, ...why }),
  /** Do not try it until it is released. */
  z.strictObject({ command: z.literal('hold'), queueId, ...why }),
  z.strictObject({ command: z.literal('release'), queueId, ...why }),
  /** Drop it without a report to its sender. */
  z.strictObject({ command: z.literal('delete'), queueId, ...why }),
  /** Give it up now: its sender gets a report, with `text` in the place of the last answer when there is one. */
  z.strictObject({
    command: z.literal('return'),
    queueId,
    text: z.string().max(REASON_CHARS_MAX).optional(),
    ...why,
  }),
  /** Try everything for a domain now: `example.org`, or `.example.org` for it and all below it. Stopped mails stay. */
  z.strictObject({ command: z.literal('flush'), domain, ...why }),
  /** These have left the queue and may be queued again: their message has come back from another gateway. */
  z.strictObject({ command: z.literal('forget'), queueIds: z.array(queueId), by }),
  /** The same act for every mail that waits for somebody in the domain, written as in `flush`. */
  z.strictObject({
    command: z.literal('each'),
    act: z.enum(['retry', 'hold', 'release', 'delete', 'return']),
    domain,
    text: z.string().max(REASON_CHARS_MAX).optional(),
    ...why,
  }),
]);

/** `by` and `reason` say who wants it and why, for the trace: `operator/<id>` or `cli`. */
export type QueueCommand = z.infer<typeof queueCommandSchema>;

/**
 * What a command did to one message.
 * - `too-late`: the message left the queue first, for at least one of the recipients concerned.
 * - `in-progress`: an SMTP transaction is running. The command is on disk and applies unless that transaction succeeds.
 * - `no-sender`: it cannot be bounced. `unreadable`: the same, because its file is damaged.
 *
 * Only for a message that `protect` has not processed yet:
 * - `saved`: the bounce is on disk, and is sent when `protect` gets to it.
 * - `busy`: a worker has the message. `not-running`: `protect` is paused, down or failing.
 * - `mixed`: it also has recipients outside the command's domain. `unread`: its recipients are not known.
 */
export type CommandOutcome =
  | 'done'
  | 'too-late'
  | 'in-progress'
  | 'no-sender'
  | 'unreadable'
  | 'saved'
  | 'busy'
  | 'not-running'
  | 'mixed'
  | 'unread';

/** The number of messages with each outcome. */
export type CommandResult = Partial<Record<CommandOutcome, number>>;

export function sumOf(results: readonly CommandResult[]): CommandResult {
  const sum: CommandResult = {};
  for (const [outcome, count] of results.flatMap(Object.entries) as [CommandOutcome, number][])
    sum[outcome] = (sum[outcome] ?? 0) + count;
  return sum;
}

export const COMMAND_SUFFIX = '.json';
export const resultFileOf = (commandFile: string): string => `${commandFile}.result`;

/** File names begin with the time at which the command was given. */
export const timeOfCommand = (name: string): number => Number.parseInt(name, 10);

function newCommandFile(layout: Layout, nowMs: number): string {
  mkdirSync(layout.queueCommands, { recursive: true, mode: FOLDER_MODE });
  const name = `${nowMs.toString().padStart(15, '0')}-${randomBytes(6).toString('hex')}`;
  return join(layout.queueCommands, `${name}${COMMAND_SUFFIX}`);
}

/** Leaves a command for the sender without syncing it, for callers that repeat it after a crash. */
export function dropQueueCommand(layout: Layout, command: QueueCommand, nowMs: number): void {
  const text = JSON.stringify(queueCommandSchema.parse(command));
  const path = newCommandFile(layout, nowMs);
  writeFileSync(`${path}.tmp`, text, { mode: FILE_MODE });
  renameSync(`${path}.tmp`, path);
}

/** Returns null when the sender does not respond in time. The command is durable then, and runs before the next delivery. */
export async function runQueueCommand(
  layout: Layout,
  command: QueueCommand,
  nowMs: number,
): Promise<CommandResult | null> {
  const text = JSON.stringify(queueCommandSchema.parse(command));
  const path = newCommandFile(layout, nowMs);
  const resultFile = resultFileOf(path);
  writeFileSync(resultFile, '', { mode: FILE_MODE });
  try {
    writeDurable(path, text);
    const deadlineMs = performance.now() + RESULT_TIMEOUT_MS;
    while (performance.now() < deadlineMs) {
      await wait(POLL_MS);
      const result = readFileSync(resultFile, 'utf8');
      if (result.endsWith('}')) return JSON.parse(result) as CommandResult;
    }
    return null;
  } finally {
    rmSync(resultFile, { force: true });
  }
}

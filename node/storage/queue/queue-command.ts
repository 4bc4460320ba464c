/**
 * Commands for the sending process: small JSON files in a folder, which is the only way to talk to it.
 *
 * A file is complete once it has its final name. The sender executes commands in name order and deletes each file when
 * its effect is durable. A command for a message that has already left does nothing. A caller that wants the result
 * first creates an empty result file, which the sender fills and the caller deletes.
 */

import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import type { Layout } from '#node/platform/config/layout.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { isQueueId } from './queue-header.ts';

const DOMAIN_CHARS_MAX = 255; // RFC 5321 §4.5.3.1.2
const ACTOR_CHARS_MAX = 200;
const REASON_CHARS_MAX = 500;
const RESULT_TIMEOUT_MS = 7000; // Shorter than the timeout of a gateway that forwards the command.
const POLL_MS = 20;

const actor = z.string().max(ACTOR_CHARS_MAX);
const auditFields = { by: actor, reason: z.string().max(REASON_CHARS_MAX).optional() };
const queueId = z.string().refine(isQueueId, 'not a queue id');
const domain = z.string().min(1).max(DOMAIN_CHARS_MAX);

export const queueCommandSchema = z.discriminatedUnion('command', [
  /** Retry now. */
  z.strictObject({ command: z.literal('retry'), queueId, ...auditFields }),
  /** Put on hold until released. */
  z.strictObject({ command: z.literal('hold'), queueId, ...auditFields }),
  z.strictObject({ command: z.literal('release'), queueId, ...auditFields }),
  /** Delete without notifying the sender. */
  z.strictObject({ command: z.literal('delete'), queueId, ...auditFields }),
  /** Bounce now. `text`, if given, replaces the last reply. */
  z.strictObject({
    command: z.literal('return'),
    queueId,
    text: z.string().max(REASON_CHARS_MAX).optional(),
    ...auditFields,
  }),
  /** Retry everything for `example.org`, or for `.example.org` including its subdomains. Messages on hold are skipped. */
  z.strictObject({ command: z.literal('flush'), domain, ...auditFields }),
  /** Allow these ids to be queued again, because their message has come back from another gateway. */
  z.strictObject({ command: z.literal('forget'), queueIds: z.array(queueId), by: actor }),
  /** Apply one action to every message with a pending recipient in the domain (written as for `flush`). */
  z.strictObject({
    command: z.literal('each'),
    act: z.enum(['retry', 'hold', 'release', 'delete', 'return']),
    domain,
    text: z.string().max(REASON_CHARS_MAX).optional(),
    ...auditFields,
  }),
]);

/** `by` (`operator/<id>` or `cli`) and `reason` are recorded in the message trace. */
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

export function sumCommandResults(results: readonly CommandResult[]): CommandResult {
  const sum: CommandResult = {};
  for (const [outcome, count] of results.flatMap(Object.entries) as [CommandOutcome, number][])
    sum[outcome] = (sum[outcome] ?? 0) + count;
  return sum;
}

export const COMMAND_SUFFIX = '.json';
export const resultFilePath = (commandFile: string): string => `${commandFile}.result`;

/** File names begin with the time at which the command was given. */
export const parseCommandTime = (name: string): number => Number.parseInt(name, 10);

function newCommandFile(layout: Layout, nowMs: number): string {
  mkdirSync(layout.queueCommands, { recursive: true, mode: FOLDER_MODE });
  const name = `${nowMs.toString().padStart(15, '0')}-${randomBytes(6).toString('hex')}`;
  return join(layout.queueCommands, `${name}${COMMAND_SUFFIX}`);
}

/** Leaves a command for the sender without syncing it, for callers that repeat it after a crash. */
export function submitQueueCommand(layout: Layout, command: QueueCommand, nowMs: number): void {
  const text = JSON.stringify(queueCommandSchema.parse(command));
  replaceFile(newCommandFile(layout, nowMs), text, FILE_MODE);
}

/** Returns null when the sender does not respond in time. The command is durable then, and runs before the next delivery. */
export async function runQueueCommand(
  layout: Layout,
  command: QueueCommand,
  nowMs: number,
): Promise<CommandResult | null> {
  const text = JSON.stringify(queueCommandSchema.parse(command));
  const path = newCommandFile(layout, nowMs);
  const resultFile = resultFilePath(path);
  writeFileSync(resultFile, '', { mode: FILE_MODE });
  try {
    writeDurable(path, text);
    const deadlineMs = performance.now() + RESULT_TIMEOUT_MS;
    while (performance.now() < deadlineMs) {
      await sleep(POLL_MS);
      const result = readFileSync(resultFile, 'utf8');
      if (result.endsWith('}')) return JSON.parse(result) as CommandResult;
    }
    return null;
  } finally {
    rmSync(resultFile, { force: true });
  }
}

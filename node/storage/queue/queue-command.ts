/**
 * The requests (send-request.ts) that act on queued messages.
 *
 * `send` runs them in the order of their file names, and deletes each file when its effect is durable. A command for a
 * message that has already left does nothing. The names of actions are released spellings (domain/mail/action-spellings.ts).
 */

import { z } from 'zod';
import type { Layout } from '#node/platform/config/layout.ts';
import { isQueueId } from './queue-header.ts';
import { type RequestKind, submitAndWait, submitRequest } from './send-request.ts';

const DOMAIN_CHARS_MAX = 255; // RFC 5321 §4.5.3.1.2
const ACTOR_CHARS_MAX = 200;
const REASON_CHARS_MAX = 500;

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

export const QUEUE_COMMAND: RequestKind<QueueCommand, CommandResult> = {
  suffix: '.json',
  requestSchema: queueCommandSchema,
  responseSchema: z.record(z.string(), z.number()),
  timeoutMs: 7000, // Shorter than the timeout of a gateway that forwards the command.
  afterTimeout: 'durable',
};

/** Leaves a command for `send` without syncing it, for callers that repeat it after a crash. */
export const submitQueueCommand = (layout: Layout, command: QueueCommand, nowMs: number): void =>
  submitRequest(QUEUE_COMMAND, layout.queueCommands, command, nowMs);

/** Returns null if `send` does not respond in time. The command then runs before the next delivery. */
export const runQueueCommand = (
  layout: Layout,
  command: QueueCommand,
  nowMs: number,
): Promise<CommandResult | null> => submitAndWait(QUEUE_COMMAND, layout.queueCommands, command, nowMs);

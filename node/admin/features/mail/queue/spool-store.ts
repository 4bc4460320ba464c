/**
 * Queue commands for messages that `protect` has not processed yet (spooled-messages.ts). `stop` moves one to the
 * quarantine, and a bounce goes through it. Every change is on disk before its outcome is returned. `giveBack` bounces
 * a message.
 */

import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { QuarantineActionRecord } from '#node/history/traces/model/trace-records.ts';
import type { LocalTraces } from '#node/history/traces/queries/local-traces.ts';
import type { SpoolCalls } from '#node/mail/protect/port/spool-calls.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import type { CommandOutcome, CommandResult } from '#node/storage/queue/queue-command.ts';
import {
  buildQuarantineId,
  deleteQuarantineEntry,
  isBeingReleased,
  requestRelease,
} from '#node/storage/spool/quarantine-folder.ts';
import type { Journal } from '#node/storage/trace/journal.ts';
import type { DomainActionRequest } from './queue-types.ts';
import { createAddressMatcher, pendingRecipients } from './queued-messages.ts';
import { awaitReleaseOutcome } from './release-outcome.ts';
import type { SpooledMessage } from './spooled-messages.ts';

const WORKER_WAIT_MS = 4000; // Wait for a running attempt.
const RESPONSE_TIMEOUT_MS = 8000; // Shorter than another gateway's timeout for this request.
const DOMAIN_TIMEOUT_MS = 4000; // No batch starts after this.
const BATCH_SIZE = 50;

export interface SpooledCommandPorts {
  readonly layout: Layout;
  readonly protect: Pick<SpoolCalls, 'retry' | 'withdraw'>;
  readonly traces: Pick<LocalTraces, 'handleQuery'>;
  readonly journal: Pick<Journal, 'write'>;
}

type Command = Omit<DomainActionRequest, 'domain'>;

const orFailed = (call: Promise<boolean>): Promise<boolean | 'failed'> =>
  withTimeout(call, RESPONSE_TIMEOUT_MS, () => 'failed').catch(() => 'failed' as const);

export async function applyToSpooled(
  ports: SpooledCommandPorts,
  message: SpooledMessage,
  { act: action, text = '' }: Command,
  actor: Actor,
): Promise<CommandOutcome> {
  const { layout, protect } = ports;
  const { spoolId } = message;
  const { actor: actorName, reason } = actor;
  const recipients = pendingRecipients(message);
  const holdId = message.holdId ?? buildQuarantineId(spoolId, recipients);
  const atMs = Date.now(); // Earlier than the decision that the action causes.
  const traceAction = (tracedAction: QuarantineActionRecord['act']): CommandOutcome => {
    const record = { act: tracedAction, atMs, spoolId, holdId, recipients, by: actorName, reason };
    ports.journal.write({ event: 'acted', ...record } satisfies QuarantineActionRecord);
    return 'done';
  };
  const withdraw = (mode: 'delete' | 'hold') =>
    orFailed(protect.withdraw({ spoolId, action: mode, untilMs: Date.now() + WORKER_WAIT_MS }));

  if (action === 'retry' || action === 'resume') {
    if (message.held)
      return requestRelease(layout, holdId, { pastRule: null }) ? traceAction('released') : 'busy';
    return (await orFailed(protect.retry({ spoolId }))) === true ? 'done' : 'not-running';
  }
  if (action === 'remove') {
    const result = message.held ? deleteQuarantineEntry(layout, holdId) : await withdraw('delete');
    if (result === 'failed') return 'not-running';
    return result ? traceAction('dropped') : 'busy';
  }
  if (action === 'giveBack' && !message.mayBounce) return 'no-sender';
  if (message.held && isBeingReleased(layout, holdId)) return 'busy';
  const result = message.held || (await withdraw('hold'));
  if (result !== true) return result === false ? 'busy' : 'not-running';
  if (action === 'stop') return 'done';

  const requestedAtMs = Date.now();
  if (!requestRelease(layout, holdId, { pastRule: null, sendBack: { text } })) return 'unreadable';
  traceAction('returned');
  const outcome = await awaitReleaseOutcome(
    ports,
    { holdId, spoolId, recipients },
    requestedAtMs,
    DOMAIN_TIMEOUT_MS,
  );
  if (outcome.end === 'pending') return 'saved';
  return outcome.end === 'bounced' ? 'done' : 'no-sender';
}

/** An unprocessed message cannot be split, so it is deleted or bounced only if all its recipients are in the domain. */
export async function applyToSpooledDomain(
  ports: SpooledCommandPorts,
  messages: readonly SpooledMessage[],
  { domain, ...command }: DomainActionRequest,
  actor: Actor,
  onRemoved: (message: SpooledMessage) => Promise<void>,
): Promise<CommandResult> {
  const { act: action } = command;
  const isSelected = createAddressMatcher(domain);
  const isIrreversible = action === 'remove' || action === 'giveBack';
  const deadlineMs = performance.now() + DOMAIN_TIMEOUT_MS;
  const applyTo = async (message: SpooledMessage): Promise<CommandOutcome> => {
    if (message.recipients.length === 0) return 'unread';
    if (isIrreversible && !pendingRecipients(message).every(isSelected)) return 'mixed';
    if (performance.now() >= deadlineMs) return 'busy';
    const outcome = await applyToSpooled(ports, message, command, actor);
    if (isIrreversible && (outcome === 'done' || outcome === 'saved')) await onRemoved(message);
    return outcome;
  };
  const selected = messages.filter((message) => {
    const isSkipped = (action === 'retry' && message.held) || (action === 'resume' && !message.held);
    return !isSkipped && (message.recipients.length === 0 || pendingRecipients(message).some(isSelected));
  });
  const result: CommandResult = {};
  for (let offset = 0; offset < selected.length; offset += BATCH_SIZE)
    for (const outcome of await Promise.all(selected.slice(offset, offset + BATCH_SIZE).map(applyTo)))
      result[outcome] = (result[outcome] ?? 0) + 1;
  return result;
}

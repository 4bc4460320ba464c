/**
 * Applies a queue command to one message, whether it is deferred, waiting for a connection or being transmitted.
 *
 * The command is journaled first, so it survives a restart. Deliveries that have not begun are withdrawn. A running SMTP
 * transaction is not interrupted, because the next hop may already have accepted the message.
 */

import { withTimeout } from '#node/platform/runtime/timeout.ts';
import type { CommandOutcome } from '#node/storage/queue/queue-command.ts';
import type { Cancellation, QueuedState } from '#node/storage/queue/queue-state.ts';
import { toSpoolId } from '#node/storage/spool/spool-id.ts';
import { type Attempt, toInterimState } from './attempts/attempt.ts';
import { parseDomainPattern } from './queue/domain-pattern.ts';
import type { SendTrace, SendTraceRecord } from './queue/send-trace.ts';
import { parseQueuedState, type StateJournal } from './queue/state-journal.ts';
import type { Scheduler } from './scheduler.ts';
import type { Settlement } from './settlement/settlement.ts';

const TRANSACTION_WAIT_MS = 2000; // Most transactions end sooner, and then the outcome is final.

export interface MessageCommandPorts {
  readonly journal: StateJournal;
  readonly scheduler: Pick<Scheduler, 'submit' | 'tryNow' | 'register' | 'getAttempt' | 'idle'>;
  readonly settlement: Pick<Settlement, 'removeFromQueue'>;
  readonly trace: SendTrace;
  readonly now: () => number;
}

export interface MessageCommand extends Omit<Cancellation, 'act'> {
  readonly act: Cancellation['act'] | 'hold' | 'release' | 'retry';
}

export interface AppliedCommand {
  readonly outcome: CommandOutcome | Promise<CommandOutcome>;
}

/** Resolves when the command is durable. */
export async function applyCommand(
  ports: MessageCommandPorts,
  queueId: string,
  command: MessageCommand,
): Promise<AppliedCommand> {
  const { journal, scheduler, now } = ports;
  const { act, domain, by, reason = '' } = command;
  await scheduler.register(queueId);
  while (scheduler.getAttempt(queueId)?.openJobs === 0) await scheduler.idle(queueId); // Its final state is being written.
  const entry = journal.waiting.get(queueId);
  if (!entry) return { outcome: 'too-late' };

  const attempt = scheduler.getAttempt(queueId);
  // A held report expires, unless an operator has acted on it.
  const { heldUntilMs: _, ...state } = attempt ? toInterimState(attempt, now()) : parseQueuedState(entry);
  const waiting = waitingAddresses(state);
  const affected = domain === undefined ? waiting : waiting.filter(parseDomainPattern(domain).matches);
  const trace = (event: SendTraceRecord['event']): void => {
    const spoolId = state.spoolId || toSpoolId(queueId);
    const fields = { spoolId, queueId, traceId: state.traceId || spoolId, attempts: state.attempts };
    const recipients = event === 'removed' ? affected : waiting;
    ports.trace({ atMs: now(), event, ...fields, recipients, nextHop: '', reply: '', tls: null, by, reason });
  };

  if (act === 'retry' || act === 'release') {
    const { isHeldByOperator, ...released } = state;
    if (isHeldByOperator && by === 'cluster') return { outcome: 'done' };
    trace('released');
    if (attempt) {
      attempt.held = false;
      attempt.isHeldByOperator = false;
    }
    if (state.held) await journal.put({ ...released, held: false, nextAtMs: now() });
    scheduler.tryNow(queueId);
    return { outcome: 'done' };
  }
  if (attempt && affected.length === 0) return { outcome: 'too-late' };
  if (act === 'return' && state.recipients.length === 0) return { outcome: 'unreadable' };
  if (act === 'return' && (state.kind !== 'mail' || state.sender === null)) return { outcome: 'no-sender' };
  if (act === 'delete' && !attempt && affected.length === waiting.length) {
    trace('removed'); // It need not be opened, so this also works for a damaged file.
    await ports.settlement.removeFromQueue(queueId);
    return { outcome: 'done' };
  }

  if (act === 'hold') trace('held');
  const change =
    act === 'hold'
      ? { held: true, ...(by !== 'cluster' && { isHeldByOperator: true as const }) }
      : { cancellations: [...(state.cancellations ?? []), { ...command, act }] };
  const written = journal.put({ ...state, ...change });
  if (attempt) {
    Object.assign(attempt, change);
    for (const withdraw of attempt.withdrawals) withdraw();
  } else if (act !== 'hold') scheduler.submit(queueId, false);
  const becameIdle = scheduler.idle(queueId);
  await written;
  if (act === 'hold' && !attempt) return { outcome: 'done' };
  return { outcome: awaitOutcome(journal, { queueId, act, affected, attempt }, becameIdle) };
}

const waitingAddresses = ({ recipients }: Pick<QueuedState, 'recipients'>): string[] =>
  recipients.flatMap(({ state, address }) => (state === 'waiting' ? [address] : []));

interface PendingCommand {
  readonly queueId: string;
  readonly act: MessageCommand['act'];
  readonly affected: readonly string[];
  /** The attempt that was in progress when the command arrived. */
  readonly attempt: Attempt | null;
}

async function awaitOutcome(
  journal: StateJournal,
  { queueId, act, affected, attempt }: PendingCommand,
  becameIdle: Promise<void>,
): Promise<CommandOutcome> {
  const hasEnded = await withTimeout(
    becameIdle.then(() => true),
    TRANSACTION_WAIT_MS,
  );
  const addresses = new Set(affected);
  if (attempt?.recipients.some(({ state, address }) => state === 'delivered' && addresses.has(address)))
    return 'too-late';
  const entry = journal.waiting.get(queueId);
  if (!hasEnded || entry?.isCancelled) return 'in-progress';
  if (act === 'hold') return entry ? 'done' : 'too-late';
  return entry && waitingAddresses(parseQueuedState(entry)).some((address) => addresses.has(address))
    ? 'unreadable'
    : 'done';
}

/**
 * Applies a queue command to one message, whether it is deferred, waiting for a connection or being transmitted.
 *
 * The command is journaled first, so it survives a restart. Deliveries that have not begun are withdrawn. A running SMTP
 * transaction is not interrupted, because the next hop may already have accepted the message.
 */

import { withTimeout } from '#node/platform/runtime/timeout.ts';
import type { CommandOutcome } from '#node/storage/queue/queue-command.ts';
import type { Cancellation, QueuedState } from '#node/storage/queue/queue-state.ts';
import { spoolIdOf } from '#node/storage/spool/spool-id.ts';
import { type Attempt, stateDuring } from './attempts/attempt.ts';
import { domainPattern } from './domain-pattern.ts';
import type { SendTrace, SendTraceRecord } from './queue/send-trace.ts';
import { type StateJournal, stateOf } from './queue/state-journal.ts';
import type { Scheduler } from './scheduler.ts';
import type { Settlement } from './settlement.ts';

const TRANSACTION_WAIT_MS = 2000; // Most transactions end sooner, and then the outcome is final.

export interface MessageCommandPorts {
  readonly journal: StateJournal;
  readonly scheduler: Pick<Scheduler, 'take' | 'tryNow' | 'register' | 'attemptOf' | 'idle'>;
  readonly settlement: Pick<Settlement, 'removed'>;
  readonly trace: SendTrace;
  readonly now: () => number;
}

export interface MessageCommand extends Omit<Cancellation, 'act'> {
  readonly act: Cancellation['act'] | 'hold' | 'release' | 'retry';
}

export interface Applied {
  readonly outcome: CommandOutcome | Promise<CommandOutcome>;
}

/** Resolves when the command is durable. */
export async function applyCommand(
  ports: MessageCommandPorts,
  queueId: string,
  command: MessageCommand,
): Promise<Applied> {
  const { journal, scheduler, now } = ports;
  const { act, domain, by, reason = '' } = command;
  await scheduler.register(queueId);
  while (scheduler.attemptOf(queueId)?.openJobs === 0) await scheduler.idle(queueId); // Its final state is being written.
  const entry = journal.waiting.get(queueId);
  if (!entry) return { outcome: 'too-late' };

  const attempt = scheduler.attemptOf(queueId);
  // A held report expires, unless an operator has acted on it.
  const { heldUntilMs: _, ...state } = attempt ? stateDuring(attempt, now()) : stateOf(entry);
  const waiting = waitingIn(state);
  const affected = domain === undefined ? waiting : waiting.filter(domainPattern(domain).fits);
  const trace = (event: SendTraceRecord['event']): void => {
    const spoolId = state.spoolId || spoolIdOf(queueId);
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
    await ports.settlement.removed(queueId);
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
  } else if (act !== 'hold') scheduler.take(queueId, false);
  const ended = scheduler.idle(queueId);
  await written;
  if (act === 'hold' && !attempt) return { outcome: 'done' };
  return { outcome: outcomeOf(journal, { queueId, act, affected, attempt }, ended) };
}

const waitingIn = ({ recipients }: Pick<QueuedState, 'recipients'>): string[] =>
  recipients.flatMap(({ state, address }) => (state === 'waiting' ? [address] : []));

interface Pending {
  readonly queueId: string;
  readonly act: MessageCommand['act'];
  readonly affected: readonly string[];
  /** The attempt that was in progress when the command arrived. */
  readonly attempt: Attempt | null;
}

async function outcomeOf(
  journal: StateJournal,
  { queueId, act, affected, attempt }: Pending,
  ended: Promise<void>,
): Promise<CommandOutcome> {
  const hasEnded = await withTimeout(
    ended.then(() => true),
    TRANSACTION_WAIT_MS,
  );
  const addresses = new Set(affected);
  if (attempt?.recipients.some(({ state, address }) => state === 'delivered' && addresses.has(address)))
    return 'too-late';
  const entry = journal.waiting.get(queueId);
  if (!hasEnded || entry?.isCancelled) return 'in-progress';
  if (act === 'hold') return entry ? 'done' : 'too-late';
  return entry && waitingIn(stateOf(entry)).some((address) => addresses.has(address)) ? 'unreadable' : 'done';
}

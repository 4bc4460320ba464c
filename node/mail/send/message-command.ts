/**
 * Applies a queue command to one message, whether it is deferred, waiting for a connection or being transmitted.
 *
 * The command is journaled first, so it survives a restart. Deliveries that have not begun are withdrawn. A running SMTP
 * transaction is not interrupted, because the next hop may already have accepted the message.
 */

import { type QueueAction, spell } from '#domain/mail/action-spellings.ts';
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
  readonly action: QueueAction;
}

export interface AppliedCommand {
  readonly outcome: CommandOutcome | Promise<CommandOutcome>;
}

/** The message as a command finds it. */
interface Target {
  readonly queueId: string;
  readonly state: QueuedState;
  /** The attempt that is in progress. */
  readonly attempt: Attempt | null;
  readonly waiting: readonly string[];
  /** The waiting recipients that the command concerns. */
  readonly affected: readonly string[];
}

/** Resolves when the command is durable. */
export async function applyCommand(
  ports: MessageCommandPorts,
  queueId: string,
  command: MessageCommand,
): Promise<AppliedCommand> {
  const { journal, scheduler, now } = ports;
  const { action, ...details } = command;
  await scheduler.register(queueId);
  while (scheduler.getAttempt(queueId)?.openJobs === 0) await scheduler.idle(queueId); // Its final state is being written.
  const entry = journal.waiting.get(queueId);
  if (!entry) return { outcome: 'too-late' };

  const attempt = scheduler.getAttempt(queueId);
  // A held report expires, unless an operator has acted on it.
  const { heldUntilMs: _, ...state } = attempt ? toInterimState(attempt, now()) : parseQueuedState(entry);
  const waiting = waitingAddresses(state);
  const { domain, by } = command;
  const affected = domain === undefined ? waiting : waiting.filter(parseDomainPattern(domain).matches);
  const target: Target = { queueId, state, attempt, waiting, affected };

  if (action === 'retry' || action === 'release') return release(ports, target, command);
  const obstacle = findObstacle(target, action);
  if (obstacle !== null) return { outcome: obstacle };
  if (action === 'hold') {
    traceCommand(ports, target, 'held', command);
    return interrupt(
      ports,
      target,
      action,
      by === 'cluster' ? { held: true } : { held: true, isHeldByOperator: true },
    );
  }
  if (action === 'delete' && !attempt && affected.length === waiting.length) {
    traceCommand(ports, target, 'removed', command); // The file is not opened, so this also works if it is damaged.
    await ports.settlement.removeFromQueue(queueId);
    return { outcome: 'done' };
  }
  const cancellation: Cancellation = { act: spell('queue', action).command, ...details };
  return interrupt(ports, target, action, { cancellations: [...(state.cancellations ?? []), cancellation] });
}

/** Why a hold, a deletion or a bounce is impossible, or null. */
function findObstacle({ state, attempt, affected }: Target, action: QueueAction): CommandOutcome | null {
  if (attempt && affected.length === 0) return 'too-late';
  if (action !== 'bounce') return null;
  if (state.recipients.length === 0) return 'unreadable';
  return state.kind !== 'mail' || state.sender === null ? 'no-sender' : null;
}

async function release(
  ports: MessageCommandPorts,
  target: Target,
  command: MessageCommand,
): Promise<AppliedCommand> {
  const { queueId, state, attempt } = target;
  const { isHeldByOperator, ...released } = state;
  if (isHeldByOperator && command.by === 'cluster') return { outcome: 'done' };
  traceCommand(ports, target, 'released', command);
  if (attempt) {
    attempt.held = false;
    attempt.isHeldByOperator = false;
  }
  if (state.held) await ports.journal.put({ ...released, held: false, nextAtMs: ports.now() });
  ports.scheduler.tryNow(queueId);
  return { outcome: 'done' };
}

/** Journals a hold or a cancellation, and withdraws the deliveries that have not begun. The cancellation itself happens in an attempt. */
async function interrupt(
  { journal, scheduler }: MessageCommandPorts,
  target: Target,
  action: QueueAction,
  change: Partial<Pick<QueuedState, 'held' | 'isHeldByOperator' | 'cancellations'>>,
): Promise<AppliedCommand> {
  const { queueId, state, attempt } = target;
  const written = journal.put({ ...state, ...change });
  if (attempt) {
    Object.assign(attempt, change);
    for (const withdraw of attempt.withdrawals) withdraw();
  } else if (action !== 'hold') scheduler.submit(queueId, false);
  const becameIdle = scheduler.idle(queueId);
  await written;
  if (action === 'hold' && !attempt) return { outcome: 'done' };
  return { outcome: awaitOutcome(journal, target, action, becameIdle) };
}

function traceCommand(
  { trace, now }: MessageCommandPorts,
  { queueId, state, waiting }: Target,
  event: SendTraceRecord['event'],
  { by, reason = '' }: MessageCommand,
): void {
  const spoolId = state.spoolId || toSpoolId(queueId);
  const fields = { spoolId, queueId, traceId: state.traceId || spoolId, attempts: state.attempts };
  trace({
    atMs: now(),
    event,
    ...fields,
    recipients: waiting,
    nextHop: '',
    reply: '',
    tls: null,
    by,
    reason,
  });
}

const waitingAddresses = ({ recipients }: Pick<QueuedState, 'recipients'>): string[] =>
  recipients.flatMap(({ state, address }) => (state === 'waiting' ? [address] : []));

async function awaitOutcome(
  journal: StateJournal,
  { queueId, affected, attempt }: Target,
  action: QueueAction,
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
  if (action === 'hold') return entry ? 'done' : 'too-late';
  return entry && waitingAddresses(parseQueuedState(entry)).some((address) => addresses.has(address))
    ? 'unreadable'
    : 'done';
}

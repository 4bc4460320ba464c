/**
 * Runs the queue commands that other processes leave as files (node/storage/queue/queue-command.ts), in the order of their names.
 */

import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { parseAction, type QueueAction } from '#domain/mail/action-spellings.ts';
import type { DeliveryFence } from '#node/cluster/shadow/clients/delivery-fence.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { FLUSH_REQUEST } from '#node/storage/queue/flush-request.ts';
import { type CommandResult, QUEUE_COMMAND, type QueueCommand } from '#node/storage/queue/queue-command.ts';
import { isQuarantined } from '#node/storage/queue/queue-state.ts';
import { parseRequestTime, serveRequests, takeRequest } from '#node/storage/queue/send-request.ts';
import { toSpoolId } from '#node/storage/spool/spool-id.ts';
import { type AppliedCommand, applyCommand, type MessageCommandPorts } from './message-command.ts';
import { parseDomainPattern } from './queue/domain-pattern.ts';
import { parseQueuedState } from './queue/state-journal.ts';
import type { Scheduler } from './scheduler.ts';

export interface CommandPorts extends MessageCommandPorts {
  readonly folder: string;
  readonly fence: Pick<DeliveryFence, 'forget'>;
  readonly log: Log;
}

export interface CommandRunner {
  /** Call with the name of a file in the command folder. */
  onFile(name: string): void;
  /** True until the commands that were given while the process was down have run. No delivery may begin before that. */
  hasBacklog(): boolean;
  stop(): void;
}

const BATCH_SIZE = 500; // Messages whose changes share one sync of the journal.

export function createCommandRunner(ports: CommandPorts): CommandRunner {
  const { folder, log } = ports;
  const isCommand = (name: string): boolean => name.endsWith(QUEUE_COMMAND.suffix);
  const backlog = new Set(readdirSync(folder).filter(isCommand));
  const pending = new Set(backlog);
  let isRunning = false;
  let isStopped = false;

  async function runAll(): Promise<void> {
    isRunning = true;
    while (pending.size > 0 && !isStopped) {
      for (const name of [...pending].sort()) {
        if (isStopped) break;
        await runFile(name).catch((error: Error) =>
          log.error({ error: error.message }, 'queue command failed'),
        );
        pending.delete(name);
        backlog.delete(name);
      }
    }
    isRunning = false;
  }

  async function runFile(name: string): Promise<void> {
    const taken = takeRequest(QUEUE_COMMAND, join(folder, name));
    if (taken === null) return;
    const command = taken.request;
    if (!command) log.warn('unreadable queue command dropped');
    const queuedBeforeMs = backlog.has(name) ? parseRequestTime(name) : Number.POSITIVE_INFINITY;
    const applied = command ? await runCommand(ports, command, queuedBeforeMs) : [];
    if (isStopped) return; // It may be incomplete, and runs again at the next start.
    taken.remove();
    // The next command does not wait for running SMTP transactions.
    countOutcomes(applied)
      .then(taken.answer)
      .catch((error: Error) =>
        log.warn({ error: error.message }, 'cannot write the result of a queue command'),
      );
  }

  return {
    onFile(name) {
      if (isCommand(name)) pending.add(name);
      if (!isRunning) void runAll();
    },
    hasBacklog: () => backlog.size > 0,
    stop() {
      isStopped = true;
    },
  };
}

/** `queuedBeforeMs`: a command for a domain skips the messages that were queued after this time. */
async function runCommand(
  ports: CommandPorts,
  command: QueueCommand,
  queuedBeforeMs: number,
): Promise<AppliedCommand[]> {
  const { journal, scheduler } = ports;
  if (command.command === 'forget') {
    for (const queueId of command.queueIds) ports.fence.forget(toSpoolId(queueId));
    await journal.forget(command.queueIds);
    return [];
  }
  if ('queueId' in command) {
    const { command: name, queueId, ...args } = command;
    return [await applyCommand(ports, queueId, { action: parseAction('command', name).action, ...args })];
  }
  // A command without an action of its own is a retry.
  const { command: _, act, ...args } = { act: 'retry' as const, ...command };
  const { action } = parseAction('command', act);
  const domain = parseDomainPattern(args.domain);
  await scheduler.register();
  const queueIds = selectMessages(ports, domain, action, queuedBeforeMs);
  if (action === 'retry') {
    scheduler.tryNow((message) => domain.hasWaitingRecipient(message));
    return queueIds.map(() => ({ outcome: 'done' }));
  }
  const applied: AppliedCommand[] = [];
  for (let offset = 0; offset < queueIds.length; offset += BATCH_SIZE) {
    const batch = queueIds.slice(offset, offset + BATCH_SIZE);
    applied.push(
      ...(await Promise.all(batch.map((queueId) => applyCommand(ports, queueId, { action, ...args })))),
    );
  }
  return applied;
}

/** The queue ids that a command for a domain applies to. */
function selectMessages(
  { journal }: CommandPorts,
  domain: ReturnType<typeof parseDomainPattern>,
  action: QueueAction,
  queuedBeforeMs: number,
): string[] {
  return [...journal.waiting].flatMap(([queueId, message]) => {
    // Releasing would deliver quarantined spam, and bouncing it would be backscatter.
    if (action !== 'delete' && message.held && isQuarantined(parseQueuedState(message))) return [];
    const isSkipped = (action === 'retry' && message.held) || (action === 'release' && !message.held);
    return !isSkipped &&
      domain.hasWaitingRecipient(message) &&
      parseQueuedState(message).queuedAtMs <= queuedBeforeMs
      ? [queueId]
      : [];
  });
}

async function countOutcomes(applied: readonly AppliedCommand[]): Promise<CommandResult> {
  const result: CommandResult = {};
  for (const command of applied) {
    const outcome = await command.outcome;
    result[outcome] = (result[outcome] ?? 0) + 1;
  }
  return result;
}

/**
 * Flushes the queue for a domain when `receive` requests it (ETRN, RFC 1985), and responds with the number of messages.
 * The returned function takes the name of a file in the folder.
 */
export function createEtrnRequestHandler(
  folder: string,
  scheduler: Pick<Scheduler, 'tryNow'>,
  log: Log,
): (name: string) => void {
  function flush({ domain }: { domain: string }): { waiting: number } {
    const pattern = parseDomainPattern(domain);
    let waiting = 0;
    scheduler.tryNow((message) => {
      const matches = pattern.hasWaitingRecipient(message);
      if (matches) waiting += 1;
      return matches;
    });
    return { waiting };
  }
  return serveRequests(FLUSH_REQUEST, folder, flush, (error) =>
    log.warn({ error: error.message }, 'cannot handle ETRN request'),
  );
}

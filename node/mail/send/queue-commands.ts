/**
 * Runs the queue commands that other processes leave as files (node/storage/queue/queue-command.ts), in the order of their names.
 */

import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { parseAction, type QueueAction } from '#domain/mail/action-spellings.ts';
import type { DeliveryFence } from '#node/cluster/shadow/clients/delivery-fence.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { type CommandResult, QUEUE_COMMAND, type QueueCommand } from '#node/storage/queue/queue-command.ts';
import { isQuarantined } from '#node/storage/queue/queue-state.ts';
import { parseRequestTime, takeRequest } from '#node/storage/queue/send-request.ts';
import { toSpoolId } from '#node/storage/spool/spool-id.ts';
import { type AppliedCommand, applyCommand, type MessageCommandPorts } from './message-command.ts';
import { parseDomainPattern } from './queue/domain-pattern.ts';
import { parseQueuedState } from './queue/state-journal.ts';

export interface CommandPorts extends MessageCommandPorts {
  readonly folder: string;
  readonly fence: Pick<DeliveryFence, 'forget'>;
  readonly log: Log;
}

const BATCH_SIZE = 500; // Messages whose changes share one sync of the journal.

const isCommand = (name: string): boolean => name.endsWith(QUEUE_COMMAND.suffix);

export class CommandRunner {
  readonly #ports: CommandPorts;
  /** The commands that were given while the process was down. */
  readonly #backlog: Set<string>;
  readonly #pending: Set<string>;
  #isRunning = false;
  #isStopped = false;

  constructor(ports: CommandPorts) {
    this.#ports = ports;
    this.#backlog = new Set(readdirSync(ports.folder).filter(isCommand));
    this.#pending = new Set(this.#backlog);
  }

  /** Call with the name of a file in the command folder. */
  onFile(name: string): void {
    if (isCommand(name)) this.#pending.add(name);
    if (!this.#isRunning) void this.#runAll();
  }

  /** No delivery may begin while this is true. */
  hasBacklog(): boolean {
    return this.#backlog.size > 0;
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #runAll(): Promise<void> {
    this.#isRunning = true;
    while (this.#pending.size > 0 && !this.#isStopped) {
      for (const name of [...this.#pending].sort()) {
        if (this.#isStopped) break;
        await this.#runFile(name).catch((error: Error) =>
          this.#ports.log.error({ error: error.message }, 'queue command failed'),
        );
        this.#pending.delete(name);
        this.#backlog.delete(name);
      }
    }
    this.#isRunning = false;
  }

  async #runFile(name: string): Promise<void> {
    const { folder, log } = this.#ports;
    const taken = takeRequest(QUEUE_COMMAND, join(folder, name));
    if (taken === null) return;
    const command = taken.request;
    if (!command) log.warn('unreadable queue command dropped');
    const queuedBeforeMs = this.#backlog.has(name) ? parseRequestTime(name) : Number.POSITIVE_INFINITY;
    const applied = command ? await runCommand(this.#ports, command, queuedBeforeMs) : [];
    if (this.#isStopped) return; // It may be incomplete, and runs again at the next start.
    taken.remove();
    // The next command does not wait for running SMTP transactions.
    countOutcomes(applied)
      .then(taken.answer)
      .catch((error: Error) =>
        log.warn({ error: error.message }, 'cannot write the result of a queue command'),
      );
  }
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

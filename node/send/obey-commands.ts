/**
 * Obeys the commands that operators leave as files (node/queue/queue-command.ts), in the order of their names.
 */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Log } from '#node/process/log.ts';
import { COMMAND_SUFFIX, type QueueCommand, queueCommandSchema } from '#node/queue/queue-command.ts';
import { spoolIdIn } from '#node/spool/spool-id.ts';
import { type DomainPattern, domainPattern } from './domain-pattern.ts';
import type { Wish } from './round.ts';
import type { Scheduler } from './scheduler.ts';
import type { SendTrace, SendTraceRecord } from './send-trace.ts';
import type { Settlement } from './settlement.ts';
import { type StateJournal, stateOf } from './state-journal.ts';

export interface CommandPorts {
  readonly folder: string;
  readonly journal: StateJournal;
  readonly scheduler: Pick<Scheduler, 'tryNow' | 'wish' | 'openFor' | 'underWayFor'>;
  readonly settlement: Pick<Settlement, 'removed'>;
  readonly trace: SendTrace;
  readonly now: () => number;
  readonly log: Log;
}

type EachCommand = Extract<QueueCommand, { command: 'each' }>;
type Act = EachCommand['act'];

interface OneCommand {
  readonly queueId: string;
  readonly by: string;
  readonly reason?: string | undefined;
  readonly text?: string | undefined;
}

const EACH_AT_ONCE = 500;

/** Takes the names of files in the command folder. */
export function commandsObeyed(ports: CommandPorts): (name: string) => void {
  const { journal } = ports;
  const known = new Set<string>();
  let last: Promise<void> = Promise.resolve();

  return (name) => {
    if (!name.endsWith(COMMAND_SUFFIX) || known.has(name)) return;
    known.add(name);
    last = last
      .then(() => obeyFile(name))
      .catch((error: Error) => ports.log.error({ error: error.message }, 'queue command failed'))
      .finally(() => known.delete(name));
  };

  async function obeyFile(name: string): Promise<void> {
    const path = join(ports.folder, name);
    let text: string;
    try {
      text = readFileSync(path, 'utf8');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return; // The notification of our own removal.
      throw error;
    }
    const command = parseCommand(text);
    if (command) await obey(command);
    else ports.log.warn('unreadable queue command dropped');
    rmSync(path, { force: true });
  }

  async function obey(command: QueueCommand): Promise<void> {
    if (command.command === 'flush') return tryDomain(domainPattern(command.domain));
    if (command.command === 'each') return obeyEach(command);
    return obeyOne(command.command, command);
  }

  function tryDomain(domain: DomainPattern): void {
    ports.scheduler.tryNow((mail) => domain.isWaitedFor(mail));
  }

  async function obeyOne(act: Act, command: OneCommand, concerns?: Wish['concerns']): Promise<void> {
    const { queueId, by, reason, text } = command;
    const wishFor = (act: Wish['act']): Wish => ({
      act,
      by,
      reason,
      text,
      ...(concerns ? { concerns } : {}),
    });
    switch (act) {
      case 'retry':
      case 'release':
        // Who names a held mail wants it to leave: a report that was refused, once its way is mended.
        tell('released', command); // First: it may have left before its mark is written.
        if (act === 'release' || journal.waiting.get(queueId)?.held) await setHeld(queueId, false);
        ports.scheduler.tryNow(queueId);
        return;
      case 'hold':
        if (!ports.scheduler.wish(queueId, wishFor('hold'))) await setHeld(queueId, true);
        tell('held', command);
        return;
      case 'delete':
        tell('removed', command, concerns);
        if (ports.scheduler.wish(queueId, wishFor('delete'))) return;
        if (concerns && !isAllFor(queueId, concerns)) ports.scheduler.openFor(queueId, wishFor('delete'));
        else await ports.settlement.removed(queueId);
        return;
      case 'return':
        // What becomes of it is traced when its report is written.
        if (!ports.scheduler.wish(queueId, wishFor('return')))
          ports.scheduler.openFor(queueId, wishFor('return'));
    }
  }

  /** One after the other, in the order they came. */
  async function obeyEach({ act, domain: written, ...given }: EachCommand): Promise<void> {
    const domain = domainPattern(written);
    if (act === 'retry') return tryDomain(domain);
    const waiting = [...journal.waiting].flatMap(([queueId, mail]) =>
      domain.isWaitedFor(mail) ? [queueId] : [],
    );
    const concerned = new Set([...waiting, ...ports.scheduler.underWayFor(domain.fits)]);
    let last: Promise<unknown>[] = [];
    for (const queueId of concerned) {
      if (act === 'release' && !journal.waiting.get(queueId)?.held) continue;
      last.push(obeyOne(act, { queueId, ...given }, domain.fits));
      if (last.length < EACH_AT_ONCE) continue;
      await Promise.all(last); // One sync for all of them.
      last = [];
    }
    await Promise.all(last);
  }

  function isAllFor(queueId: string, concerns: (address: string) => boolean): boolean {
    const mail = journal.waiting.get(queueId);
    return (
      !mail ||
      stateOf(mail).recipients.every(({ state, address }) => state !== 'waiting' || concerns(address))
    );
  }

  async function setHeld(queueId: string, held: boolean): Promise<void> {
    const mail = journal.waiting.get(queueId);
    if (!mail) return;
    const { heldUntilMs: _, ...state } = stateOf(mail); // What an operator decides has no end of its own.
    await journal.put({ ...state, held, nextAtMs: ports.now() });
  }

  function tell(
    event: SendTraceRecord['event'],
    command: OneCommand,
    concerns: (address: string) => boolean = () => true,
  ): void {
    if (journal.hasLeft(command.queueId)) return;
    const mail = journal.waiting.get(command.queueId);
    const state = mail ? stateOf(mail) : null;
    const spoolId = state?.spoolId ?? spoolIdIn(command.queueId) ?? '';
    ports.trace({
      atMs: ports.now(),
      event,
      spoolId,
      queueId: command.queueId,
      traceId: state?.traceId ?? spoolId,
      // Those who have it already are not concerned. Before the first attempt they are not known here: none means all.
      recipients:
        state?.recipients.flatMap((one) =>
          one.state === 'waiting' && concerns(one.address) ? [one.address] : [],
        ) ?? [],
      nextHop: '',
      reply: '',
      tls: null,
      attempts: state?.attempts ?? 0,
      by: command.by,
      reason: command.reason ?? '',
    });
  }
}

function parseCommand(text: string): QueueCommand | null {
  try {
    return queueCommandSchema.parse(JSON.parse(text));
  } catch {
    return null;
  }
}

/**
 * Brings queued mails to their destinations: new ones at once, deferred ones when their time has come.
 *
 * A mail is a `Round` while it is under way, a line of the journal while it waits for another attempt, and a name in
 * a list while it waits for its turn; its content is in memory only within a budget. Each destination has its own
 * list and its own connections, so a slow one holds up nobody else.
 */
import type { Log } from '#node/process/log.ts';
import type { DeliveryFence } from '#node/shadow/delivery-fence.ts';
import { destinationSet, type SharedPorts, SUSPEND_MS_MAX } from './destination-set.ts';
import { dueMails } from './due-mails.ts';
import { type IdLine, idLine } from './id-line.ts';
import { type OpenMail, openMail } from './open-mail.ts';
import type { OpenBox } from './queue-key.ts';
import type { RetrySettings } from './retry-schedule.ts';
import { newRound, type Round, recipientAt, unknownState, type Wish, waitingOf } from './round.ts';
import { type Group, groupsOf } from './round-groups.ts';
import { DAMAGED, roundJobs, spoolIdOf } from './round-jobs.ts';
import type { RouteOf } from './routes.ts';
import type { SendTrace } from './send-trace.ts';
import type { Settlement } from './settlement.ts';
import { type StateJournal, stateOf, type WaitingMail } from './state-journal.ts';
import { asTaken } from './webmail/taken-elsewhere.ts';

const OPENED_AT_ONCE = 8; // Mails opened between two turns of the event loop: some milliseconds.
const DUE_AT_ONCE = 250; // Of those that were tried before, between two ticks: a thousand a second.

export interface SchedulerPorts {
  readonly journal: StateJournal;
  readonly settlement: Settlement;
  readonly fence: DeliveryFence;
  /** The run level is `stopped`: no delivery begins. What operators wish for a mail is still done. */
  isHalted(): boolean;
  readonly trace: SendTrace;
  readonly routeOf: RouteOf;
  readonly openBox: OpenBox;
  readonly pathOf: (queueId: string) => string;
  /** What all destinations share; the scheduler adds what ties them together. */
  readonly destination: SharedPorts;
  readonly retry: RetrySettings;
  readonly lifetimeMs: number;
  /** How long the longest wait of any schedule is. */
  readonly longestWaitMs: number;
  readonly log: Log;
}

export interface Scheduler {
  /**
   * A file is, or was, in the queue. Mails that are under way or wait are ignored. `listed`: it is certainly there, so
   * the file of a mail that has left is removed.
   */
  take(queueId: string, listed: boolean): void;
  /** Takes what is due; now and then. */
  tick(): void;
  /** Tries these mails now, or the one with this id, whatever their time; held ones stay. */
  tryNow(select: string | ((mail: WaitingMail) => boolean)): void;
  /** For a mail that is under way; false when it is not. */
  wish(queueId: string, wish: Wish): boolean;
  /** For a mail that waits, also a held one: it is opened only for this. */
  openFor(queueId: string, wish: Wish): void;
  /** Mails under way that somebody still waits for whom this fits. */
  underWayFor(fits: (address: string) => boolean): string[];
  stop(withinMs: number): Promise<void>;
}

export function scheduler(ports: SchedulerPorts): Scheduler {
  const { journal, settlement, log } = ports;
  const { now } = ports.destination;
  /** null while it is being opened. */
  const underWay = new Map<string, Round | null>();
  /** Operators want these tried now; with the destinations that were dialled again for it. */
  const eager = new Map<string, Set<string>>();
  const earlyWishes = new Map<string, Wish>();
  /** For mails whose round was just ending. */
  const later: [string, Wish][] = [];
  const fresh = idLine();
  /** Tried before: they give way to new mails, and come in small numbers. */
  const due = idLine();
  const settling = new Set<Promise<void>>();
  const unreachable = new Set<string>();
  /** Seen, and not to be begun yet. */
  const fenced = new Set<string>();
  const longestWaitMs = Math.max(ports.longestWaitMs, SUSPEND_MS_MAX);
  let opening = false;
  let stopped = false;
  const destinations = destinationSet(ports.destination, ports.retry, {
    mayCarry: () => journal.writable && !ports.isHalted(), // What could not be marked afterwards is not sent.
    onReachable,
  });
  const calendar = dueMails({ journal, destinations, longestWaitMs });
  const jobs = roundJobs({ ...ports, now, finish, onUnreachable: (key) => unreachable.add(key) });
  for (const mail of journal.waiting.values())
    if (mail.unreachable !== null) unreachable.add(mail.unreachable);

  function take(queueId: string, listed: boolean): void {
    if (stopped || underWay.has(queueId)) return;
    if (journal.hasLeft(queueId)) {
      if (listed) settlement.dropFile(queueId); // Queued again after a crash of the mail line, or left over from ours.
      return;
    }
    const isKnown = journal.waiting.has(queueId);
    if (isKnown && !earlyWishes.has(queueId)) return; // Its time is looked at by `tick`.
    if (!begun(queueId, fresh)) fenced.add(queueId);
  }

  /** False: it may not leave now. */
  function begun(queueId: string, line: IdLine): boolean {
    if (ports.isHalted() && !earlyWishes.has(queueId)) return false;
    if (ports.fence.verdict(spoolIdOf(queueId)) === 'wait') return false;
    underWay.set(queueId, null);
    line.push(queueId);
    if (!opening) {
      opening = true;
      void openAll();
    }
    return true;
  }

  async function openAll(): Promise<void> {
    for (let n = 1; !stopped; n++) {
      const queueId = fresh.next() ?? due.next();
      if (queueId === undefined) break;
      await begin(queueId);
      if (n % OPENED_AT_ONCE === 0) await new Promise((resolve) => setImmediate(resolve));
    }
    opening = false;
  }

  async function begin(queueId: string): Promise<void> {
    let mail: OpenMail;
    try {
      mail = await openMail(ports.pathOf(queueId), ports.openBox);
    } catch (error) {
      await notOpened(queueId, error as NodeJS.ErrnoException);
      return;
    }
    const waiting = journal.waiting.get(queueId);
    const known = waiting ? stateOf(waiting) : null;
    const round = newRound(asTaken(mail.header, known, journal.hasLeft), known, ports.lifetimeMs);
    underWay.set(queueId, round);
    round.wish = earlyWishes.get(queueId) ?? null;
    earlyWishes.delete(queueId);
    const groups = round.wish === null ? withRoom(round, groupsOf(round, ports.routeOf)) : [];
    round.openJobs = Math.max(1, groups.length);
    if (groups.length === 0) finish(round, Promise.resolve());
    // One content serves the only destination; with several each one reads it at its turn.
    const kept = groups.length === 1 && jobs.mayKeep(mail.heldBytes) ? mail : null;
    if (kept?.heldBytes === 0 || kept === null) mail.close();
    for (const { spec, indices } of groups) {
      const inMemory = kept && kept.heldBytes > 0 ? kept : null;
      destinations.at(spec).add(jobs.jobOf(round, indices, inMemory, spec));
    }
  }

  async function notOpened(queueId: string, error: NodeJS.ErrnoException): Promise<void> {
    underWay.delete(queueId);
    earlyWishes.delete(queueId);
    if (error.code === 'ENOENT') {
      if (journal.waiting.has(queueId)) await settlement.removed(queueId); // Someone removed the file by hand.
      return;
    }
    log.error({ queueId, error: error.message }, 'queued mail cannot be opened');
    if (error.syscall !== undefined) return; // Out of descriptors, a bad disk: found again by the next listing.
    const known = journal.waiting.get(queueId);
    const state = known ? stateOf(known) : unknownState(queueId, now(), ports.lifetimeMs);
    await journal.put({ ...state, held: true, lastAnswer: DAMAGED });
  }

  /** Those behind many others go on waiting on disk, for their turn. */
  function withRoom(round: Round, groups: Group[]): Group[] {
    const dialled = eager.get(round.queueId);
    eager.delete(round.queueId);
    return groups.filter(({ spec }) => {
      const place = destinations.at(spec);
      if (dialled && !dialled.has(spec.key)) place.tryAgain();
      dialled?.add(spec.key);
      if (!place.isFull) return true;
      round.unreachable = { key: spec.key, untilMs: 0 };
      round.lastAnswer ||= 'waits for its turn: many mails go to the same server';
      return false;
    });
  }

  function onReachable(key: string): void {
    if (!unreachable.delete(key)) return;
    for (const [queueId, mail] of journal.waiting) if (mail.unreachable === key) makeDue(queueId, mail);
  }

  function makeDue(queueId: string, mail: WaitingMail): void {
    mail.nextAtMs = now();
    calendar.note(queueId);
  }

  /** The link goes on with the next mail while this one is marked. */
  function finish(round: Round, answered: Promise<void>): void {
    const run = (async () => {
      await answered;
      round.openJobs -= 1;
      if (round.openJobs > 0) return;
      await settlement.ended(round);
      await honourLateWish(round);
      underWay.delete(round.queueId);
      calendar.note(round.queueId);
    })();
    settling.add(run);
    void run.finally(() => settling.delete(run));
  }

  function removeExpired(queueId: string, mail: WaitingMail): void {
    underWay.set(queueId, null);
    const run = settlement.expired(stateOf(mail)).finally(() => underWay.delete(queueId));
    settling.add(run);
    void run.finally(() => settling.delete(run));
  }

  /** The wish came while the end of the round was being written. */
  async function honourLateWish(round: Round): Promise<void> {
    const mail = journal.waiting.get(round.queueId);
    if (!mail || round.wish === null) return;
    const { act, concerns } = round.wish;
    if (act === 'hold') {
      if (!mail.held) await journal.put({ ...stateOf(mail), held: true });
    } else if (act === 'delete' && concerns === undefined) await settlement.removed(round.queueId);
    else later.push([round.queueId, round.wish]);
  }

  function takeDue(): void {
    const nowMs = now();
    for (const [queueId, mail] of calendar.expired(nowMs))
      if (!underWay.has(queueId)) removeExpired(queueId, mail);
    let room = DUE_AT_ONCE - due.length;
    for (const queueId of calendar.due(nowMs)) {
      if (room <= 0) break;
      if (!underWay.has(queueId) && begun(queueId, due)) room -= 1;
    }
  }

  function openFor(queueId: string, wish: Wish): void {
    earlyWishes.set(queueId, wish);
    take(queueId, false);
  }

  return {
    take,
    tick() {
      if (stopped || !journal.writable) return;
      for (const [queueId, wish] of later.splice(0)) openFor(queueId, wish);
      takeDue();
      if (ports.fence.tick() && fenced.size > 0 && !ports.isHalted()) {
        const again = [...fenced];
        fenced.clear();
        for (const queueId of again) take(queueId, false);
      }
      destinations.pump();
    },
    tryNow(select) {
      /** One dial for each destination, not for each mail. */
      const dialled = new Set<string>();
      let room = DUE_AT_ONCE;
      const isOne = typeof select === 'string';
      for (const queueId of isOne ? [select] : journal.waiting.keys()) {
        const mail = journal.waiting.get(queueId);
        if (!mail || mail.held || !(isOne || select(mail))) continue;
        makeDue(queueId, mail);
        if (room <= 0 || underWay.has(queueId)) continue;
        eager.set(queueId, dialled);
        if (begun(queueId, fresh)) room -= 1;
      }
    },
    openFor,
    underWayFor: (fits) =>
      [...underWay].flatMap(([queueId, round]) =>
        round !== null && waitingOf(round).some((index) => fits(recipientAt(round, index).address))
          ? [queueId]
          : [],
      ),
    wish(queueId, wish) {
      const round = underWay.get(queueId);
      if (round) round.wish = wish;
      else if (round === null) earlyWishes.set(queueId, wish);
      return round !== undefined;
    },
    async stop(withinMs) {
      stopped = true;
      await destinations.stop(withinMs);
      await Promise.all(settling);
    },
  };
}

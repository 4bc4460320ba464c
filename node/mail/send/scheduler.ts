/**
 * Schedules delivery: new messages immediately, deferred ones when they are due.
 *
 * A message is an `Attempt` while in progress, a journal entry while deferred, and an id in a list while it waits to be
 * opened. Its content is held in memory only within a budget. Each destination has its own jobs and connections, so a
 * slow one does not delay others.
 * The fence holds back messages that another cluster member may have taken over.
 */

import type { DeliveryFence } from '#node/cluster/shadow/clients/delivery-fence.ts';
import type { Router } from '#node/mail/routing/mailer-table.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { toSpoolId } from '#node/storage/spool/spool-id.ts';
import {
  type Attempt,
  asRedundantCopy,
  createUnreadableState,
  type DestinationGroup,
  groupByDestination,
  isCancelledOrHeld,
  newAttempt,
  toInterimState,
} from './attempts/attempt.ts';
import type { RetrySettings } from './attempts/retry-schedule.ts';
import { createDeliveryJobs, DAMAGED } from './delivery-jobs.ts';
import { createDestinationSet, type SharedPorts, SUSPEND_MS_MAX } from './destinations/destination-set.ts';
import { createDueIndex } from './due-messages.ts';
import type { OpenBox } from './queue/queue-key.ts';
import { openQueuedMessage, type QueuedMessage } from './queue/queued-message.ts';
import { type DeferredMessage, parseQueuedState, type StateJournal } from './queue/state-journal.ts';
import type { Settlement } from './settlement/settlement.ts';

const OPEN_BATCH_SIZE = 8; // Messages opened per event loop turn; a few milliseconds of work.
const DUE_BATCH_SIZE = 250; // Retries per tick, which is a thousand per second.
const STALE_KEYS_MAX = 10_000; // About a megabyte.

export interface SchedulerPorts {
  readonly journal: StateJournal;
  readonly settlement: Settlement;
  readonly fence: DeliveryFence;
  /** The run level is `stopped`: no delivery begins. Queue commands are still carried out. */
  isHalted(): boolean;
  readonly router: Router;
  readonly openBox: OpenBox;
  readonly queueFilePath: (queueId: string) => string;
  /** The ports that all destinations share. The scheduler adds its own hooks. */
  readonly destination: SharedPorts;
  readonly retry: RetrySettings;
  readonly lifetimeMs: number;
  /** The longest interval in any retry schedule. */
  readonly longestWaitMs: () => number;
  readonly log: Log;
}

export interface Scheduler {
  /**
   * Reports a file that is, or was, in the queue. Active and deferred messages are ignored. `listed` means that the
   * file certainly exists, so it is removed if its message has already left.
   */
  submit(queueId: string, listed: boolean): void;
  /** Starts the messages that are due. Call periodically. */
  tick(): void;
  /** Retries the selected messages now, regardless of their schedule. Held ones are skipped. */
  tryNow(select: string | ((message: DeferredMessage) => boolean)): void;
  /** Call when `router` has changed. Messages that are not yet being transmitted take the new routes, on new connections. */
  applyNewRoutes(): void;
  /** Journals a message that has no entry yet, so that it is listed. Without an id: all such messages. */
  register(queueId?: string): Promise<void>;
  /** Null when the message is not open for delivery. */
  getAttempt(queueId: string): Attempt | null;
  /** Resolves when the message is no longer in progress and its outcome is durable. */
  idle(queueId: string): Promise<void>;
  stop(timeoutMs: number): Promise<void>;
}

export function createScheduler(ports: SchedulerPorts): Scheduler {
  const { journal, settlement, log } = ports;
  const { now } = ports.destination;
  /** The value is null while the message is being opened. */
  const inFlight = new Map<string, Attempt | null>();
  /** Messages that an operator wants retried now, with the destinations already resumed for that request. */
  const forcedRetries = new Map<string, Set<string>>();
  const idleWaiters = new Map<string, PromiseWithResolvers<void>>();
  /** Messages without a journal entry, with the tick at which they were first seen. */
  const unregistered = new Map<string, number>();
  let ticks = 0;
  let isRegistering = false;
  const newMessages = new IdQueue();
  /** Retries, which yield to new messages and are admitted in small batches. */
  const due = new IdQueue();
  const settling = new Set<Promise<void>>();
  const unreachable = new Set<string>();
  /** Messages that were seen but may not start yet. */
  const fenced = new Set<string>();
  const longestWaitMs = (): number => Math.max(ports.longestWaitMs(), SUSPEND_MS_MAX);
  let opening = false;
  let stopped = false;
  const destinations = createDestinationSet(ports.destination, ports.retry, {
    canSend: () => journal.writable && !ports.isHalted(), // Nothing is sent unless its result can be journaled.
    onReachable,
  });
  const retryIndex = createDueIndex({ journal, destinations, longestWaitMs });
  const jobs = createDeliveryJobs({ ...ports, now, finish, onUnreachable, reroute });
  collectUnreachable();

  function collectUnreachable(): void {
    unreachable.clear();
    for (const message of journal.waiting.values())
      if (message.unreachable !== null) unreachable.add(message.unreachable);
  }

  /** Some destinations never recover, so their keys are dropped once no message waits for them. */
  function onUnreachable(key: string): void {
    if (unreachable.size > STALE_KEYS_MAX + 2 * journal.waiting.size) collectUnreachable();
    unreachable.add(key);
  }

  function submit(queueId: string, listed: boolean): void {
    if (stopped || inFlight.has(queueId)) return;
    if (journal.isFinished(queueId)) {
      if (listed) settlement.dropFile(queueId); // Queued again after a pipeline crash, or left over from our own.
      return;
    }
    const entry = journal.waiting.get(queueId);
    if (entry && !entry.isCancelled) return; // `tick` starts it when it is due.
    if (!entry && !unregistered.has(queueId)) unregistered.set(queueId, ticks);
    if (!tryStart(queueId, newMessages)) fenced.add(queueId);
  }

  /** Returns false if the message may not be sent now. A cancelled one is always opened, because it will not be sent. */
  function tryStart(queueId: string, queue: IdQueue): boolean {
    const isCancelled = journal.waiting.get(queueId)?.isCancelled;
    if (!isCancelled && (ports.isHalted() || ports.fence.verdict(toSpoolId(queueId)) === 'wait'))
      return false;
    inFlight.set(queueId, null);
    queue.push(queueId);
    if (!opening) {
      opening = true;
      void openAll();
    }
    return true;
  }

  async function openAll(): Promise<void> {
    for (let n = 1; !stopped; n++) {
      const queueId = newMessages.next() ?? due.next();
      if (queueId === undefined) break;
      await begin(queueId);
      if (n % OPEN_BATCH_SIZE === 0) await new Promise((resolve) => setImmediate(resolve));
    }
    opening = false;
  }

  async function begin(queueId: string): Promise<void> {
    let message: QueuedMessage;
    try {
      message = await openQueuedMessage(ports.queueFilePath(queueId), ports.openBox);
    } catch (error) {
      await onOpenFailed(queueId, error as NodeJS.ErrnoException);
      return markIdle(queueId);
    }
    const waiting = journal.waiting.get(queueId);
    if (journal.isFinished(queueId) || (waiting?.held && !waiting.isCancelled)) {
      message.close(); // Deleted or put on hold while it was being opened.
      return markIdle(queueId);
    }
    const previousState = waiting ? parseQueuedState(waiting) : null;
    const attempt = newAttempt(
      asRedundantCopy(message.header, previousState, journal.isFinished),
      previousState,
      ports.lifetimeMs,
    );
    inFlight.set(queueId, attempt);
    const groups = isCancelledOrHeld(attempt)
      ? []
      : filterByCapacity(attempt, groupByDestination(attempt, ports.router));
    attempt.openJobs = Math.max(1, groups.length);
    if (groups.length === 0) finish(attempt, Promise.resolve());
    // A single destination reuses the open content. With several, each reads it when its turn comes.
    const cachedMessage = groups.length === 1 && jobs.canCache(message.memoryBytes) ? message : null;
    const inMemory = cachedMessage && cachedMessage.memoryBytes > 0 ? cachedMessage : null;
    if (inMemory === null) message.close();
    addJobs(attempt, groups, message.contentInfo.sizeBytes, inMemory);
  }

  function addJobs(
    attempt: Attempt,
    groups: readonly DestinationGroup[],
    sizeBytes: number,
    cachedMessage: QueuedMessage | null,
  ): void {
    for (const { spec, indices } of groups) {
      const destination = destinations.getOrCreate(spec);
      const job = jobs.createJob(attempt, indices, sizeBytes, cachedMessage, spec);
      attempt.withdrawals.push(() => destination.withdraw(job));
      destination.add(job);
    }
  }

  function reroute(attempt: Attempt, indices: readonly number[], sizeBytes: number): void {
    const groups = filterByCapacity(attempt, groupByDestination(attempt, ports.router, indices));
    attempt.openJobs += groups.length;
    addJobs(attempt, groups, sizeBytes, null);
  }

  function markIdle(queueId: string): void {
    inFlight.delete(queueId);
    unregistered.delete(queueId);
    idleWaiters.get(queueId)?.resolve();
    idleWaiters.delete(queueId);
  }

  async function register(queueIds: readonly string[]): Promise<void> {
    const written: Promise<void>[] = [];
    const isUnknown = (queueId: string): boolean =>
      !journal.waiting.has(queueId) && !journal.isFinished(queueId);
    for (const queueId of queueIds) {
      const unopened = isUnknown(queueId) && !inFlight.get(queueId) ? await peek(queueId) : null;
      const attempt = inFlight.get(queueId);
      const current = attempt ?? unopened;
      unregistered.delete(queueId);
      // An attempt that is ending writes its own entry.
      if (stopped || current === null || attempt?.openJobs === 0 || !isUnknown(queueId)) continue;
      written.push(journal.put(toInterimState(current, now())));
      retryIndex.reschedule(queueId);
    }
    await Promise.all(written);
  }

  /** Reads the envelope into an attempt that is never started. Returns null if the file is unreadable. */
  async function peek(queueId: string): Promise<Attempt | null> {
    try {
      const message = await openQueuedMessage(ports.queueFilePath(queueId), ports.openBox);
      message.close();
      return newAttempt(message.header, null, ports.lifetimeMs);
    } catch (error) {
      await onOpenFailed(queueId, error as NodeJS.ErrnoException);
      return null;
    }
  }

  /** Most messages are delivered within a tick and never need an entry. */
  function registerSlowMessages(): void {
    ticks += 1;
    if (isRegistering) return;
    const slow = [...unregistered].flatMap(([queueId, seenAt]) => (ticks - seenAt > 1 ? [queueId] : []));
    isRegistering = true;
    void register(slow).finally(() => {
      isRegistering = false;
    });
  }

  async function onOpenFailed(queueId: string, error: NodeJS.ErrnoException): Promise<void> {
    if (journal.isFinished(queueId)) return;
    if (error.code === 'ENOENT') {
      if (journal.waiting.has(queueId)) await settlement.removeFromQueue(queueId); // Someone removed the file by hand.
      return;
    }
    log.error({ queueId, error: error.message }, 'cannot open queued message');
    if (error.syscall !== undefined) return; // Out of descriptors or a disk error. The next listing finds it again.
    const entry = journal.waiting.get(queueId);
    const { cancellations: _, ...state } = entry
      ? parseQueuedState(entry)
      : createUnreadableState(queueId, now(), ports.lifetimeMs);
    await journal.put({ ...state, held: true, lastAnswer: DAMAGED });
  }

  /** Drops the groups whose destination is full. They keep waiting on disk. */
  function filterByCapacity(attempt: Attempt, groups: DestinationGroup[]): DestinationGroup[] {
    const resumedDestinations = forcedRetries.get(attempt.queueId);
    forcedRetries.delete(attempt.queueId);
    return groups.filter(({ spec }) => {
      const destination = destinations.getOrCreate(spec);
      if (resumedDestinations && !resumedDestinations.has(spec.key)) destination.resume();
      resumedDestinations?.add(spec.key);
      if (!destination.isFull) return true;
      attempt.unreachable = { key: spec.key, untilMs: 0 };
      attempt.lastReply ||= 'waiting: many messages are queued for the same server';
      return false;
    });
  }

  function onReachable(key: string): void {
    if (!unreachable.delete(key)) return;
    for (const [queueId, message] of journal.waiting)
      if (message.unreachable === key) makeDue(queueId, message);
  }

  function makeDue(queueId: string, message: DeferredMessage): void {
    message.nextAtMs = now();
    retryIndex.reschedule(queueId);
  }

  /** The connection moves on to the next message while this one is journaled. */
  function finish(attempt: Attempt, settled: Promise<void>): void {
    track(settleJob(attempt, settled));
  }

  async function settleJob(attempt: Attempt, settled: Promise<void>): Promise<void> {
    await settled;
    attempt.openJobs -= 1;
    if (attempt.openJobs > 0) return;
    await settlement.finishAttempt(attempt);
    markIdle(attempt.queueId);
    retryIndex.reschedule(attempt.queueId);
  }

  function track(run: Promise<void>): void {
    settling.add(run);
    void run.finally(() => settling.delete(run));
  }

  function removeExpired(queueId: string, message: DeferredMessage): void {
    inFlight.set(queueId, null);
    track(settlement.removeExpired(parseQueuedState(message)).finally(() => markIdle(queueId)));
  }

  function takeDue(): void {
    const nowMs = now();
    for (const [queueId, message] of retryIndex.expired(nowMs))
      if (!inFlight.has(queueId)) removeExpired(queueId, message);
    let capacity = DUE_BATCH_SIZE - due.length;
    for (const queueId of retryIndex.due(nowMs)) {
      if (capacity <= 0) break;
      if (!inFlight.has(queueId) && tryStart(queueId, due)) capacity -= 1;
    }
  }

  return {
    submit,
    tick() {
      if (stopped || !journal.writable) return;
      registerSlowMessages();
      takeDue();
      if (ports.fence.tick() && fenced.size > 0 && !ports.isHalted()) {
        const unfenced = [...fenced];
        fenced.clear();
        for (const queueId of unfenced) submit(queueId, false);
      }
      destinations.pump();
    },
    tryNow(select) {
      /** Resume each destination once, not once per message. */
      const resumedDestinations = new Set<string>();
      let capacity = DUE_BATCH_SIZE;
      const isSingleId = typeof select === 'string';
      for (const queueId of isSingleId ? [select] : journal.waiting.keys()) {
        const message = journal.waiting.get(queueId);
        if (!message || message.held || !(isSingleId || select(message))) continue;
        makeDue(queueId, message);
        if (capacity <= 0 || inFlight.has(queueId)) continue;
        forcedRetries.set(queueId, resumedDestinations);
        if (tryStart(queueId, newMessages)) capacity -= 1;
      }
    },
    applyNewRoutes: destinations.retireAll,
    register: (queueId) => register(queueId === undefined ? [...unregistered.keys()] : [queueId]),
    getAttempt: (queueId) => inFlight.get(queueId) ?? null,
    async idle(queueId) {
      if (!inFlight.has(queueId)) return;
      if (!idleWaiters.has(queueId)) idleWaiters.set(queueId, Promise.withResolvers());
      await idleWaiters.get(queueId)?.promise;
    },
    async stop(timeoutMs) {
      stopped = true;
      await destinations.stop(timeoutMs);
      await Promise.all(settling);
    },
  };
}

/** A FIFO queue of ids with constant-time removal. */
class IdQueue {
  #ids: string[] = [];
  #head = 0;

  get length(): number {
    return this.#ids.length - this.#head;
  }

  push(id: string): void {
    this.#ids.push(id);
  }

  next(): string | undefined {
    const id = this.#ids[this.#head++];
    if (this.#head >= this.#ids.length) {
      this.#ids = [];
      this.#head = 0;
    }
    return id;
  }
}

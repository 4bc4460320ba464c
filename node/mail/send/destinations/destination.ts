/**
 * One destination: its waiting jobs, its connections and its reachability.
 *
 * A connection is reused while it meets the current TLS policy. An unreachable destination is suspended and all its jobs are deferred at once, so that they
 * wait on disk and do not affect other destinations. throttle.ts limits the rate and the connections. Recipients that
 * one server defers are tried at the next immediately (RFC 5321 §5.1).
 *
 * Jobs start in order, except that large messages leave some connections to small ones, which then overtake them.
 */

import type { DestinationSpec } from '#node/mail/routing/mailer-table.ts';
import type { DeliveryResult } from '#node/mail/smtp-client/delivery-result.ts';
import { DialError } from '#node/mail/smtp-client/dial-host.ts';
import type { Connection } from '../connections/connection.ts';
import { type ConnectedServer, type ConnectorPorts, createConnector } from '../connections/connector.ts';
import { createDestinationLimits, isThrottling, type LimitPorts } from './throttle.ts';

const IDLE_TIMEOUT_MS = 5000; // Slightly longer than Postfix's 2 s, because bursts recur within seconds.
const MESSAGES_PER_CONNECTION_MAX = 1000; // Reconnecting lets a load balancer rebalance.
const CONNECTION_AGE_MAX_MS = 300_000; // Postfix's limit for reusing a connection.
const SERVERS_MAX = 5; // Per message and attempt, like Postfix's smtp_mx_address_limit.
const SERVERS_REDUCED_MAX = 2; // When other servers will probably give the same reply, like Postfix's smtp_mx_session_limit.
const LARGE_BYTES = 256 * 1024; // Beyond this, the transfer rather than the round trips occupies a connection.
const RESERVED_SHARE = 0.2; // Of the connections beyond the first, rounded up.
const WAITING_MAX = 2000; // Jobs in memory, a few MB. The rest wait on disk.
const WAITING_SLOW_MAX = 100; // For a rate-limited destination, so that operators can see the backlog on disk.
const PROBES_MAX = 10; // Messages that probe whether a failed destination is back.
const FAILURE_TTL_MS = 300_000; // Keeps the backoff growing while a server stays down.

/** A connection for one message. */
export interface Slot {
  readonly connection: Connection;
  readonly isFresh: boolean;
  readonly onResults: (results: readonly DeliveryResult[]) => void;
  /** Whether recipients with these deferrals are tried at another server. */
  readonly shouldTryNextServer: (deferrals: readonly DeliveryResult[]) => boolean;
}

export interface Job {
  readonly sizeBytes: number;
  /** Returns false to keep its place until the next `pump`. Must be cheap. */
  mayRun(): boolean;
  /**
   * `reconnect`: the connection ended before all recipients had a reply.
   * `next-server`: deferred recipients are left for another
   * server; `run` or `onWithdrawn` must follow.
   */
  run(slot: Slot): Promise<'done' | 'reconnect' | 'next-server'>;
  /** Its previous attempt ended with a failed TLS handshake. */
  readonly failedHandshake: boolean;
  /** The destination is unreachable and suspended until `untilMs`. */
  onUnreachable(result: DeliveryResult, untilMs: number): void;
  /** The job was withdrawn or no other server is available. The results so far stand. */
  onWithdrawn(): void;
  /** The routes changed before the job could run. Its remaining recipients need a new destination. */
  onRerouted(): void;
}

export interface DestinationPorts extends LimitPorts, ConnectorPorts {
  /** Whether the global limit allows another connection. `open` is this destination's count. */
  readonly mayOpen: (open: number) => boolean;
  /** False while nothing may be sent, for example because results could not be journaled. */
  readonly canSend: () => boolean;
  /** Called after each successful connection. */
  readonly onReachable: (key: string) => void;
}

export interface Destination {
  readonly spec: DestinationSpec;
  add(job: Job): void;
  /** Has no effect on a job that is being transmitted or has ended. */
  withdraw(job: Job): void;
  /** Further jobs should wait on disk. */
  readonly isFull: boolean;
  /** 0 if it is not suspended. */
  readonly suspendedUntilMs: number;
  /** Connections open or being opened. */
  readonly openConnections: number;
  /** It has no jobs, no connections and no state to remember. */
  readonly isDisposable: boolean;
  /** Starts runnable jobs, for example after another destination has released connections. */
  pump(): void;
  /** Lifts the suspension, on an operator's request. */
  resume(): void;
  /**
   * The routes have changed. Waiting jobs are handed back, and each connection closes after the message that it is
   * transmitting. No job may be added afterwards.
   */
  retire(): void;
  /** Stops starting jobs. Resolves when running deliveries have ended or were cut off after `timeoutMs`. */
  stop(timeoutMs: number): Promise<void>;
}

export function createDestination(spec: DestinationSpec, ports: DestinationPorts): Destination {
  const { now } = ports;
  const waiting: Job[] = [];
  const idle: { server: ConnectedServer; timer: NodeJS.Timeout }[] = [];
  const live = new Set<Connection>();
  const runs = new Set<Promise<unknown>>();
  let dialling = 0;
  let largeRunning = 0;
  /** Jobs that wait for a connection to another server. */
  const failingOver = new Set<Job>();
  /** Connections being opened for a message that another server has deferred. */
  let redialling = 0;
  let failures = 0;
  let suspended: { untilMs: number; result: DeliveryResult } | null = null;
  let stopped = false;
  let isRetired = false;

  const limits = createDestinationLimits(spec, ports, () => pump());
  const connector = createConnector(spec, ports);

  function pump(): void {
    if (isRetired && !stopped) for (const job of waiting.splice(0)) job.onRerouted();
    while (mayStart()) {
      const cached = idle.pop();
      if (cached) {
        clearTimeout(cached.timer);
        track(transmit(cached.server, false, false));
      } else if (dialling < waiting.length && limits.mayOpen(openCount()) && ports.mayOpen(openCount()))
        void connectAndSend();
      else return;
    }
  }

  /** `hasRateToken`: the rate limit has already admitted the next message. */
  function mayStart(hasRateToken = false): boolean {
    if (stopped || waiting.length === 0 || !ports.canSend()) return false;
    return (hasRateToken || limits.canStart()) && firstRunnable() >= 0;
  }

  /** Usually 0. Returns -1 if no job may run. */
  function firstRunnable(): number {
    const { connectionsMax } = limits;
    const mayBeLarge = largeRunning < connectionsMax - Math.ceil((connectionsMax - 1) * RESERVED_SHARE);
    return waiting.findIndex((job) => (mayBeLarge || job.sizeBytes <= LARGE_BYTES) && job.mayRun());
  }

  function nextJob(): Job | undefined {
    const index = firstRunnable();
    return index < 0 ? undefined : waiting.splice(index, 1)[0];
  }

  async function runJob(job: Job, slot: Slot, connected: ConnectedServer): ReturnType<Job['run']> {
    const isLarge = job.sizeBytes > LARGE_BYTES;
    if (isLarge) largeRunning += 1;
    try {
      if (!slot.isFresh) {
        if (!(await connected.meetsPolicy())) {
          quit(connected.connection);
          return 'reconnect';
        }
        // The check may have waited for DNS.
        if (!mayTransmit(job)) return 'reconnect';
      }
      return await job.run(slot);
    } finally {
      if (isLarge) largeRunning -= 1;
    }
  }

  function mayTransmit(job: Job): boolean {
    return !stopped && !isRetired && ports.canSend() && job.mayRun();
  }

  function openCount(): number {
    return live.size + dialling + redialling;
  }

  function track(run: Promise<unknown>): void {
    runs.add(run);
    void run.finally(() => runs.delete(run));
  }

  async function connectAndSend(): Promise<void> {
    // Under a rate limit, opening a connection uses up one message's slot, so none is opened for messages that must
    // wait.
    const hasRateToken = limits.isRateLimited;
    if (hasRateToken) limits.countMessage();
    dialling += 1;
    const connected = await connect([], () => waiting.some((job) => job.failedHandshake));
    dialling -= 1;
    if (stopped) return;
    if (connected instanceof DialError) return onConnectFailed(connected.result);
    onConnected();
    track(transmit(connected, true, hasRateToken));
  }

  async function connect(
    excludedServers: readonly string[],
    failedBefore: () => boolean,
  ): Promise<ConnectedServer | DialError> {
    limits.onOpened();
    let connected: ConnectedServer;
    try {
      connected = await connector.connect(excludedServers, failedBefore);
    } catch (error) {
      limits.onClosed();
      if (error instanceof DialError) return error;
      throw error;
    }
    const { connection } = connected;
    live.add(connection);
    connection.onEnd(() => {
      limits.onClosed();
      live.delete(connection);
      const index = idle.findIndex((cached) => cached.server === connected);
      if (index >= 0) clearTimeout(idle.splice(index, 1)[0]?.timer);
    });
    if (stopped) connection.drop();
    return connected;
  }

  function onConnected(): void {
    failures = 0;
    suspended = null;
    ports.onReachable(spec.key);
  }

  function onConnectFailed(result: DeliveryResult): void {
    if (live.size > 0 && result.outcome === 'deferred') {
      limits.capConnections(live.size);
      return;
    }
    failures += 1;
    const untilMs = now() + ports.retryDelayMs(failures);
    // A message that is bound to TLS gets no second attempt, so it must not be given an earlier message's result.
    suspended = result.isUnverified ? null : { untilMs, result };
    for (const job of waiting.splice(0)) job.onUnreachable(result, untilMs);
  }

  async function transmit(
    connected: ConnectedServer,
    isNewConnection: boolean,
    hasRateToken: boolean,
  ): Promise<void> {
    const { connection } = connected;
    for (let isFirst = true; ; isFirst = false) {
      const needsRateToken = !(isFirst && hasRateToken);
      const job = mayStart(!needsRateToken) ? nextJob() : undefined;
      if (job === undefined) break;
      if (needsRateToken) limits.countMessage();
      const result = await runJob(job, createSlot(connected, isNewConnection && isFirst, 1), connected);
      if (result === 'reconnect') waiting.unshift(job);
      if (result === 'next-server') {
        quit(connection);
        void tryOtherServers(job, connected.server);
      }
      if (result !== 'done' || !connection.usable) break;
      if (
        connection.sentCount >= MESSAGES_PER_CONNECTION_MAX ||
        performance.now() - connection.openedAtMs > CONNECTION_AGE_MAX_MS
      ) {
        quit(connection);
        break;
      }
    }
    if (!connection.usable) live.delete(connection);
    if (live.has(connection)) cacheConnection(connected);
    pump();
  }

  /** `serverCount` counts the servers tried for this message in this attempt, including this one. */
  function createSlot(
    { connection, hasOtherServers }: ConnectedServer,
    isFresh: boolean,
    serverCount: number,
  ): Slot {
    return {
      connection,
      isFresh,
      onResults: limits.onResults,
      shouldTryNextServer(deferrals) {
        // All hosts in a route are worth trying.
        const isSameReplyLikely =
          !spec.fallbackHops && deferrals.every((result) => result.stage === 'rcpt' || isThrottling(result));
        // A server that did not reply to the content may have delivered it, and so may each further one.
        const mayBeDelivered = deferrals.some(({ stage, remote }) => stage === 'data' && !remote);
        return (
          hasOtherServers &&
          !isRetired &&
          !spec.webmail &&
          serverCount < (isSameReplyLikely || mayBeDelivered ? SERVERS_REDUCED_MAX : SERVERS_MAX)
        );
      },
    };
  }

  /**
   * Each connection replaces the previous one and carries only this message. The next message starts at the preferred
   * server again.
   */
  async function tryOtherServers(job: Job, firstServer: string): Promise<void> {
    const tried = [firstServer];
    ports.log.info({ destination: spec.key, server: firstServer }, 'deferred, trying the next server');
    for (let outcome = 'next-server'; outcome !== 'done'; ) {
      redialling += 1;
      failingOver.add(job);
      const connected = await connect(tried, () => job.failedHandshake);
      redialling -= 1;
      if (stopped) return; // The message stays queued, and its delivered recipients are journaled.
      const isStillQueued = failingOver.delete(job);
      if (!isStillQueued || connected instanceof DialError || !mayTransmit(job)) {
        if (isStillQueued) job.onWithdrawn();
        outcome = 'done';
      } else {
        const run = runJob(job, createSlot(connected, true, tried.length + 1), connected);
        track(run);
        outcome = await run;
        if (outcome === 'next-server') tried.push(connected.server);
      }
      if (!(connected instanceof DialError)) quit(connected.connection);
      if (stopped) return;
    }
    pump();
  }

  function quit(connection: Connection): void {
    live.delete(connection);
    if (connection.usable) connection.quit();
  }

  function cacheConnection(connected: ConnectedServer): void {
    if (stopped) {
      connected.connection.quit();
      return;
    }
    if (isRetired) {
      quit(connected.connection);
      return;
    }
    // An idle connection would block the other domains that share a limit with this one.
    if (waiting.length === 0 && !limits.mayOpen(0)) {
      quit(connected.connection);
      return;
    }
    const timer = setTimeout(() => {
      const index = idle.findIndex((cached) => cached.server === connected);
      if (index >= 0) idle.splice(index, 1);
      quit(connected.connection);
    }, IDLE_TIMEOUT_MS);
    idle.push({ server: connected, timer });
  }

  function quitIdle(): void {
    for (const { server, timer } of idle.splice(0)) {
      clearTimeout(timer);
      server.connection.quit();
    }
  }

  return {
    spec,
    add(job) {
      if (suspended !== null && now() < suspended.untilMs) {
        job.onUnreachable(suspended.result, suspended.untilMs);
        return;
      }
      waiting.push(job);
      pump();
    },
    withdraw(job) {
      const index = waiting.indexOf(job);
      if (index >= 0) waiting.splice(index, 1)[0]?.onWithdrawn();
      else if (failingOver.delete(job)) job.onWithdrawn();
    },
    get isFull() {
      if (failures > 0) return waiting.length >= PROBES_MAX;
      return waiting.length >= (limits.isRateLimited ? WAITING_SLOW_MAX : WAITING_MAX);
    },
    get suspendedUntilMs() {
      return suspended !== null && now() < suspended.untilMs ? suspended.untilMs : 0;
    },
    get openConnections() {
      return openCount();
    },
    get isDisposable() {
      if (isRetired) return openCount() === 0 && runs.size === 0;
      const isBackoffOver = suspended === null || now() >= suspended.untilMs + FAILURE_TTL_MS;
      return waiting.length === 0 && openCount() === 0 && isBackoffOver && limits.isIdle && connector.isIdle;
    },
    pump,
    resume() {
      suspended = null;
    },
    retire() {
      isRetired = true;
      quitIdle();
      pump();
    },
    async stop(timeoutMs) {
      stopped = true;
      waiting.length = 0; // The messages stay in the queue and are found at the next start.
      quitIdle();
      const timer = setTimeout(() => {
        for (const connection of live) connection.drop();
      }, timeoutMs);
      await Promise.all(runs);
      clearTimeout(timer);
      for (const connection of live) connection.drop();
    },
  };
}

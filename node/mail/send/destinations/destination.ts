/**
 * One destination: its waiting jobs, its connections and its reachability.
 *
 * A connection is reused while it meets the current TLS policy. An unreachable destination is suspended and all its jobs are
 * deferred at once, so that they wait on disk and do not affect other destinations. throttle.ts limits the rate and the
 * connections. Recipients that one server defers are tried at the next immediately (RFC 5321 §5.1).
 *
 * Jobs start in order, except that large messages leave some connections to small ones, which then overtake them.
 */

import type { DestinationSpec } from '#node/mail/routing/mailer-table.ts';
import type { DeliveryResult } from '#node/mail/smtp-client/delivery-result.ts';
import { DialError } from '#node/mail/smtp-client/dial-host.ts';
import type { Connection } from '../connections/connection.ts';
import { type ConnectedServer, Connector, type ConnectorPorts } from '../connections/connector.ts';
import { DestinationLimits, type LimitPorts } from './destination-limits.ts';
import { isThrottling } from './throttle.ts';

const IDLE_TIMEOUT_MS = 5000; // Slightly longer than Postfix's 2 s, because bursts recur within seconds.
const MESSAGES_PER_CONNECTION_MAX = 1000; // Reconnecting lets a load balancer rebalance.
const CONNECTION_AGE_MAX_MS = 300_000; // Postfix's limit for reusing a connection.
const SERVERS_MAX = 5; // Per message and attempt, like Postfix's smtp_mx_address_limit.
const SERVERS_REDUCED_MAX = 2; // When other servers will probably give the same reply, like Postfix's smtp_mx_session_limit.
const LARGE_BYTES = 256 * 1024; // Beyond this, the transfer rather than the round trips occupies a connection.
const RESERVED_SHARE = 0.2; // Kept for small messages: this share of the connections beyond the first, rounded up.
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
   * `next-server`: deferred recipients are left for another server; `run` or `onWithdrawn` must follow.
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

export class Destination {
  readonly spec: DestinationSpec;
  readonly #ports: DestinationPorts;
  readonly #limits: DestinationLimits;
  readonly #connector: Connector;
  readonly #waiting: Job[] = [];
  readonly #idle: { connected: ConnectedServer; timer: NodeJS.Timeout }[] = [];
  readonly #live = new Set<Connection>();
  readonly #runs = new Set<Promise<unknown>>();
  /** Jobs that wait for a connection to another server. */
  readonly #failingOver = new Set<Job>();
  #dialling = 0;
  /** Connections being opened for a message that another server has deferred. */
  #redialling = 0;
  #largeRunning = 0;
  #failures = 0;
  #suspended: { untilMs: number; result: DeliveryResult } | null = null;
  #stopped = false;
  #isRetired = false;

  constructor(spec: DestinationSpec, ports: DestinationPorts) {
    this.spec = spec;
    this.#ports = ports;
    this.#limits = new DestinationLimits(spec, ports, () => this.pump());
    this.#connector = new Connector(spec, ports);
  }

  add(job: Job): void {
    if (this.#suspended !== null && this.#ports.now() < this.#suspended.untilMs) {
      job.onUnreachable(this.#suspended.result, this.#suspended.untilMs);
      return;
    }
    this.#waiting.push(job);
    this.pump();
  }

  /** Has no effect on a job that is being transmitted or has ended. */
  withdraw(job: Job): void {
    const index = this.#waiting.indexOf(job);
    if (index >= 0) this.#waiting.splice(index, 1)[0]?.onWithdrawn();
    else if (this.#failingOver.delete(job)) job.onWithdrawn();
  }

  /** Further jobs should wait on disk. */
  get isFull(): boolean {
    if (this.#failures > 0) return this.#waiting.length >= PROBES_MAX;
    return this.#waiting.length >= (this.#limits.isRateLimited ? WAITING_SLOW_MAX : WAITING_MAX);
  }

  /** 0 if it is not suspended. */
  get suspendedUntilMs(): number {
    return this.#suspended !== null && this.#ports.now() < this.#suspended.untilMs
      ? this.#suspended.untilMs
      : 0;
  }

  /** Connections open or being opened. */
  get openConnections(): number {
    return this.#live.size + this.#dialling + this.#redialling;
  }

  /** It has no jobs, no connections and no state to remember. */
  get isDisposable(): boolean {
    if (this.#isRetired) return this.openConnections === 0 && this.#runs.size === 0;
    const isBackoffOver =
      this.#suspended === null || this.#ports.now() >= this.#suspended.untilMs + FAILURE_TTL_MS;
    return (
      this.#waiting.length === 0 &&
      this.openConnections === 0 &&
      isBackoffOver &&
      this.#limits.isIdle &&
      this.#connector.isIdle
    );
  }

  /** Starts runnable jobs, for example after another destination has released connections. */
  pump(): void {
    if (this.#isRetired && !this.#stopped) for (const job of this.#waiting.splice(0)) job.onRerouted();
    while (this.#mayStart()) {
      const cached = this.#idle.pop();
      if (cached) {
        clearTimeout(cached.timer);
        this.#track(this.#transmit(cached.connected, { isNewConnection: false, hasRateToken: false }));
      } else if (this.#mayDial()) void this.#connectAndSend();
      else return;
    }
  }

  /** Lifts the suspension, on an operator's request. */
  resume(): void {
    this.#suspended = null;
  }

  /**
   * The routes have changed. Waiting jobs are handed back, and each connection closes after the message that it is
   * transmitting. No job may be added afterwards.
   */
  retire(): void {
    this.#isRetired = true;
    this.#quitIdle();
    this.pump();
  }

  /** Stops starting jobs. Resolves when running deliveries have ended or were cut off after `timeoutMs`. */
  async stop(timeoutMs: number): Promise<void> {
    this.#stopped = true;
    this.#waiting.length = 0; // The messages stay in the queue and are found at the next start.
    this.#quitIdle();
    const timer = setTimeout(() => {
      for (const connection of this.#live) connection.drop();
    }, timeoutMs);
    await Promise.all(this.#runs);
    clearTimeout(timer);
    for (const connection of this.#live) connection.drop();
  }

  /** `hasRateToken`: the rate limit has already admitted the next message. */
  #mayStart({ hasRateToken = false } = {}): boolean {
    if (this.#stopped || this.#waiting.length === 0 || !this.#ports.canSend()) return false;
    return (hasRateToken || this.#limits.canStart()) && this.#firstRunnable() >= 0;
  }

  #mayDial(): boolean {
    return (
      this.#dialling < this.#waiting.length &&
      this.#limits.mayOpen(this.openConnections) &&
      this.#ports.mayOpen(this.openConnections)
    );
  }

  /** Usually 0. Returns -1 if no job may run. */
  #firstRunnable(): number {
    const { connectionsMax } = this.#limits;
    const reservedForSmall = Math.ceil((connectionsMax - 1) * RESERVED_SHARE);
    const mayBeLarge = this.#largeRunning < connectionsMax - reservedForSmall;
    return this.#waiting.findIndex((job) => (mayBeLarge || job.sizeBytes <= LARGE_BYTES) && job.mayRun());
  }

  #nextJob(): Job | undefined {
    const index = this.#firstRunnable();
    return index < 0 ? undefined : this.#waiting.splice(index, 1)[0];
  }

  async #runJob(job: Job, slot: Slot, connected: ConnectedServer): ReturnType<Job['run']> {
    const isLarge = job.sizeBytes > LARGE_BYTES;
    if (isLarge) this.#largeRunning += 1;
    try {
      if (!slot.isFresh) {
        // The server may have raised its size limit since this connection was opened.
        const isTooLarge = job.sizeBytes > (connected.connection.capabilities.sizeBytesMax || Infinity);
        if (isTooLarge || !(await connected.meetsPolicy())) {
          this.#quit(connected.connection);
          return 'reconnect';
        }
        // The check may have waited for DNS.
        if (!this.#mayTransmit(job)) return 'reconnect';
      }
      return await job.run(slot);
    } finally {
      if (isLarge) this.#largeRunning -= 1;
    }
  }

  #mayTransmit(job: Job): boolean {
    return !this.#stopped && !this.#isRetired && this.#ports.canSend() && job.mayRun();
  }

  #track(run: Promise<unknown>): void {
    this.#runs.add(run);
    void run.finally(() => this.#runs.delete(run));
  }

  async #connectAndSend(): Promise<void> {
    // Under a rate limit, opening a connection uses up one message's slot, so none is opened for messages that must
    // wait.
    const hasRateToken = this.#limits.isRateLimited;
    if (hasRateToken) this.#limits.countMessage();
    this.#dialling += 1;
    const connected = await this.#connect([], () => this.#waiting.some((job) => job.failedHandshake));
    this.#dialling -= 1;
    if (this.#stopped) return;
    if (connected instanceof DialError) return this.#onConnectFailed(connected.result);
    this.#onConnected();
    this.#track(this.#transmit(connected, { isNewConnection: true, hasRateToken }));
  }

  async #connect(
    excludedServers: readonly string[],
    failedBefore: () => boolean,
  ): Promise<ConnectedServer | DialError> {
    this.#limits.onOpened();
    let connected: ConnectedServer;
    try {
      connected = await this.#connector.connect(excludedServers, failedBefore);
    } catch (error) {
      this.#limits.onClosed();
      if (error instanceof DialError) return error;
      throw error;
    }
    const { connection } = connected;
    this.#live.add(connection);
    connection.onEnd(() => {
      this.#limits.onClosed();
      this.#live.delete(connection);
      this.#removeIdle(connected);
    });
    if (this.#stopped) connection.drop();
    return connected;
  }

  #onConnected(): void {
    this.#failures = 0;
    this.#suspended = null;
    this.#ports.onReachable(this.spec.key);
  }

  #onConnectFailed(result: DeliveryResult): void {
    if (this.#live.size > 0 && result.outcome === 'deferred') {
      this.#limits.capConnections(this.#live.size);
      return;
    }
    this.#failures += 1;
    const untilMs = this.#ports.now() + this.#ports.retryDelayMs(this.#failures);
    // A message that is bound to TLS gets no second attempt, so it must not be given an earlier message's result.
    this.#suspended = result.isUnverified ? null : { untilMs, result };
    for (const job of this.#waiting.splice(0)) job.onUnreachable(result, untilMs);
  }

  async #transmit(
    connected: ConnectedServer,
    { isNewConnection, hasRateToken }: { isNewConnection: boolean; hasRateToken: boolean },
  ): Promise<void> {
    const { connection } = connected;
    for (let isFirst = true; ; isFirst = false) {
      const needsRateToken = !(isFirst && hasRateToken);
      const job = this.#mayStart({ hasRateToken: !needsRateToken }) ? this.#nextJob() : undefined;
      if (job === undefined) break;
      if (needsRateToken) this.#limits.countMessage();
      const result = await this.#runJob(
        job,
        this.#createSlot(connected, { isFresh: isNewConnection && isFirst, serverCount: 1 }),
        connected,
      );
      if (result === 'reconnect') this.#waiting.unshift(job);
      if (result === 'next-server') {
        this.#quit(connection);
        void this.#tryOtherServers(job, connected.server);
      }
      if (result !== 'done' || !connection.usable) break;
      if (isWornOut(connection)) {
        this.#quit(connection);
        break;
      }
    }
    if (!connection.usable) this.#live.delete(connection);
    if (this.#live.has(connection)) this.#cacheConnection(connected);
    this.pump();
  }

  /** `serverCount` counts the servers tried for this message in this attempt, including this one. */
  #createSlot(
    { connection, hasOtherServers }: ConnectedServer,
    { isFresh, serverCount }: { isFresh: boolean; serverCount: number },
  ): Slot {
    return {
      connection,
      isFresh,
      onResults: (results) => this.#limits.onResults(results),
      shouldTryNextServer: (deferrals) => {
        // All hosts in a route are worth trying.
        const isSameReplyLikely =
          !this.spec.fallbackHops &&
          deferrals.every((result) => result.stage === 'rcpt' || isThrottling(result));
        // A server that did not reply to the content may have delivered it, and so may each further one.
        const mayBeDelivered = deferrals.some(({ stage, remote }) => stage === 'data' && !remote);
        return (
          hasOtherServers &&
          !this.#isRetired &&
          !this.spec.webmail &&
          serverCount < (isSameReplyLikely || mayBeDelivered ? SERVERS_REDUCED_MAX : SERVERS_MAX)
        );
      },
    };
  }

  /**
   * Each connection replaces the previous one and carries only this message. The next message starts at the preferred
   * server again.
   */
  async #tryOtherServers(job: Job, firstServer: string): Promise<void> {
    const tried = [firstServer];
    this.#ports.log.info(
      { destination: this.spec.key, server: firstServer },
      'deferred, trying the next server',
    );
    for (let outcome = 'next-server'; outcome !== 'done';) {
      this.#redialling += 1;
      this.#failingOver.add(job);
      const connected = await this.#connect(tried, () => job.failedHandshake);
      this.#redialling -= 1;
      if (this.#stopped) return; // The message stays queued, and its delivered recipients are journaled.
      const isStillQueued = this.#failingOver.delete(job);
      if (!isStillQueued || connected instanceof DialError || !this.#mayTransmit(job)) {
        if (isStillQueued) job.onWithdrawn();
        outcome = 'done';
      } else {
        const run = this.#runJob(
          job,
          this.#createSlot(connected, { isFresh: true, serverCount: tried.length + 1 }),
          connected,
        );
        this.#track(run);
        outcome = await run;
        if (outcome === 'next-server') tried.push(connected.server);
      }
      if (!(connected instanceof DialError)) this.#quit(connected.connection);
      if (this.#stopped) return;
    }
    this.pump();
  }

  #quit(connection: Connection): void {
    this.#live.delete(connection);
    if (connection.usable) connection.quit();
  }

  #cacheConnection(connected: ConnectedServer): void {
    if (this.#stopped) {
      connected.connection.quit();
      return;
    }
    // An idle connection would block the other domains that share a limit with this one.
    if (this.#isRetired || (this.#waiting.length === 0 && !this.#limits.mayOpen(0))) {
      this.#quit(connected.connection);
      return;
    }
    const timer = setTimeout(() => {
      this.#removeIdle(connected);
      this.#quit(connected.connection);
    }, IDLE_TIMEOUT_MS);
    this.#idle.push({ connected, timer });
  }

  #removeIdle(connected: ConnectedServer): void {
    const index = this.#idle.findIndex((cached) => cached.connected === connected);
    if (index >= 0) clearTimeout(this.#idle.splice(index, 1)[0]?.timer);
  }

  #quitIdle(): void {
    for (const { connected, timer } of this.#idle.splice(0)) {
      clearTimeout(timer);
      connected.connection.quit();
    }
  }
}

const isWornOut = ({ sentCount, openedAtMs }: Connection): boolean =>
  sentCount >= MESSAGES_PER_CONNECTION_MAX || performance.now() - openedAtMs > CONNECTION_AGE_MAX_MS;

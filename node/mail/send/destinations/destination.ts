/**
 * One destination: its waiting jobs, its connections, and whether it can be reached.
 *
 * Connections are kept and carry mail after mail. A destination that cannot be reached is left alone for a while and
 * all its jobs are deferred at once, so they wait on disk, not in memory; other destinations notice nothing of it. How fast
 * it gets mails, and on how many connections, is throttle.ts. Recipients that one server defers go to the next one at once
 * (RFC 5321 §5.1).
 */

import type { DestinationSpec } from '#node/mail/routing/mailer-table.ts';
import type { DeliveryResult } from '#node/mail/smtp-client/delivery-result.ts';
import { DialError } from '#node/mail/smtp-client/dial-host.ts';
import type { Connection } from '../connections/connection.ts';
import { type ConnectedServer, type ConnectorPorts, createConnector } from '../connections/connector.ts';
import { destinationLimits, isThrottling, type LimitPorts } from './throttle.ts';

const IDLE_KEEP_MS = 5000; // A little longer than Postfix keeps its own (2 s): bursts come back within seconds.
const MESSAGES_PER_CONNECTION_MAX = 1000; // Behind a load balancer a connection for ever would never be balanced again.
const CONNECTION_AGE_MAX_MS = 300_000; // Postfix's limit for the reuse of a connection.
const SERVERS_MAX = 5; // For one message in one attempt: Postfix's smtp_mx_address_limit.
const SERVERS_FEW = 2; // Where the others will most likely say the same: Postfix's smtp_mx_session_limit.
const WAITING_MAX = 2000; // Jobs in memory, some MB. The others wait on disk for their turn.
const WAITING_SLOW_MAX = 100; // Where they take their time, operators can see them on disk.
const PROBES_MAX = 10; // Mails that find out whether it is back.
const FAILURES_KEPT_MS = 300_000; // So that a server that stays away is asked less and less often.

/** A connection for one message. */
export interface Slot {
  readonly link: Connection;
  readonly isFresh: boolean;
  readonly onResults: (results: readonly DeliveryResult[]) => void;
  /** Whether recipients with these deferrals are tried at another server. */
  readonly triesNext: (deferrals: readonly DeliveryResult[]) => boolean;
}

export interface Job {
  /** False: not now; it keeps its place and is asked again at the next `pump`. Cheap. */
  mayRun(): boolean;
  /**
   * `again`: the connection ended before all recipients had an answer. `next`: deferred recipients are left for another
   * server; `run` or `withdrawn` must follow.
   */
  run(turn: Slot): Promise<'done' | 'again' | 'next'>;
  /** Its previous attempt ended with a failed TLS handshake. */
  readonly failedHandshake: boolean;
  /** The destination cannot be reached; it is left alone until then. */
  unreachable(result: DeliveryResult, untilMs: number): void;
  /** It was taken back, or no other server is available: the answers so far stand. */
  withdrawn(): void;
}

export interface DestinationPorts extends LimitPorts, ConnectorPorts {
  /** May one more connection be opened, seen from all destinations together? `open`: this one's. */
  readonly mayOpen: (open: number) => boolean;
  /** False: nothing more may be sent for now, since it could not be marked. */
  readonly mayCarry: () => boolean;
  /** It answered; perhaps it could not be reached before. */
  readonly onReachable: (key: string) => void;
}

export interface Destination {
  readonly spec: DestinationSpec;
  add(job: Job): void;
  /** Has no effect on a job that is being transmitted or has ended. */
  withdraw(job: Job): void;
  /** So many jobs wait here that the next ones should do so on disk. */
  readonly isFull: boolean;
  /** It is left alone until then; 0: it is not. */
  readonly suspendedUntilMs: number;
  /** Connections open or being opened. */
  readonly open: number;
  /** Nothing waits, nothing is open, and there is nothing to remember. */
  readonly forgettable: boolean;
  /** Starts what may start; after another destination has given up connections. */
  pump(): void;
  /** Operators want it tried now. */
  tryAgain(): void;
  /** Starts nothing more. Resolves when the deliveries under way have ended, or were cut off after `withinMs`. */
  stop(withinMs: number): Promise<void>;
}

export function destination(spec: DestinationSpec, ports: DestinationPorts): Destination {
  const { now } = ports;
  const waiting: Job[] = [];
  const idle: { at: ConnectedServer; timer: NodeJS.Timeout }[] = [];
  const live = new Set<Connection>();
  const runs = new Set<Promise<unknown>>();
  let dialling = 0;
  /** Jobs that wait for a connection to another server. */
  const moving = new Set<Job>();
  /** Connections being opened for a message that another server has deferred. */
  let redialling = 0;
  let failures = 0;
  let suspended: { untilMs: number; answer: DeliveryResult } | null = null;
  let stopped = false;

  const limits = destinationLimits(spec, ports, () => pump());
  const servers = createConnector(spec, ports);

  function pump(): void {
    while (mayStart()) {
      const kept = idle.pop();
      if (kept) {
        clearTimeout(kept.timer);
        track(transmit(kept.at, false, false));
      } else if (dialling < waiting.length && limits.mayOpen(open()) && ports.mayOpen(open()))
        void connectAndSend();
      else return;
    }
  }

  /** `isCounted`: the rate limit has already admitted the next message. */
  function mayStart(isCounted = false): boolean {
    if (stopped || waiting.length === 0 || !ports.mayCarry()) return false;
    return (isCounted || limits.mayBegin()) && waiting.some((job) => job.mayRun());
  }

  /** Usually the first. */
  function nextJob(): Job | undefined {
    const at = waiting.findIndex((job) => job.mayRun());
    return at < 0 ? undefined : waiting.splice(at, 1)[0];
  }

  function open(): number {
    return live.size + dialling + redialling;
  }

  function track(run: Promise<unknown>): void {
    runs.add(run);
    void run.finally(() => runs.delete(run));
  }

  async function connectAndSend(): Promise<void> {
    // Under a rate limit a connection takes the turn of one message, so none is opened for those that have to wait.
    const isCounted = limits.isSlow;
    if (isCounted) limits.begins();
    dialling += 1;
    const at = await connect([], () => waiting.some((job) => job.failedHandshake));
    dialling -= 1;
    if (stopped) return;
    if (at instanceof DialError) return notReached(at.answer);
    reached();
    track(transmit(at, true, isCounted));
  }

  async function connect(
    avoid: readonly string[],
    failedBefore: () => boolean,
  ): Promise<ConnectedServer | DialError> {
    limits.opened();
    let at: ConnectedServer;
    try {
      at = await servers.connect(avoid, failedBefore);
    } catch (error) {
      limits.closed();
      if (error instanceof DialError) return error;
      throw error;
    }
    const { link: connection } = at;
    live.add(connection);
    connection.onEnd(() => {
      limits.closed();
      live.delete(connection);
      const place = idle.findIndex((kept) => kept.at === at);
      if (place >= 0) clearTimeout(idle.splice(place, 1)[0]?.timer);
    });
    if (stopped) connection.drop();
    return at;
  }

  function reached(): void {
    failures = 0;
    suspended = null;
    ports.onReachable(spec.key);
  }

  function notReached(result: DeliveryResult): void {
    if (live.size > 0 && result.outcome === 'later') {
      limits.noMoreThan(live.size);
      return;
    }
    failures += 1;
    suspended = { untilMs: now() + ports.waitAfter(failures), answer: result };
    for (const job of waiting.splice(0)) job.unreachable(result, suspended.untilMs);
  }

  async function transmit(at: ConnectedServer, fresh: boolean, isCounted: boolean): Promise<void> {
    const { link: connection } = at;
    for (let isFirst = true; ; isFirst = false) {
      const needsTurn = !(isFirst && isCounted);
      const job = mayStart(!needsTurn) ? nextJob() : undefined;
      if (job === undefined) break;
      if (needsTurn) limits.begins();
      const result = await job.run(slotAt(at, fresh && isFirst, 1));
      if (result === 'again') waiting.unshift(job);
      if (result === 'next') {
        quit(connection);
        void tryOtherServers(job, at.server);
      }
      if (result !== 'done' || !connection.usable) break;
      if (
        connection.carried >= MESSAGES_PER_CONNECTION_MAX ||
        performance.now() - connection.openedAtMs > CONNECTION_AGE_MAX_MS
      ) {
        quit(connection);
        break;
      }
    }
    if (!connection.usable) live.delete(connection);
    if (live.has(connection)) keep(at);
    pump();
  }

  /** `nth`: the place of this server among those that the message was offered to in this attempt. */
  function slotAt({ link: connection, hasOthers }: ConnectedServer, isFresh: boolean, nth: number): Slot {
    return {
      link: connection,
      isFresh,
      onResults: limits.onResults,
      triesNext(deferrals) {
        // All hosts that a route names are worth a try.
        const isShared =
          !spec.others && deferrals.every((result) => result.stage === 'rcpt' || isThrottling(result));
        // A server that did not reply to the content may have delivered it, and so may each further one.
        const mayHaveIt = deferrals.some(({ stage, remote }) => stage === 'data' && !remote);
        return hasOthers && !spec.webmail && nth < (isShared || mayHaveIt ? SERVERS_FEW : SERVERS_MAX);
      },
    };
  }

  /**
   * Each connection takes the place of the one before it and carries only this message: the next message starts at the
   * preferred server again.
   */
  async function tryOtherServers(job: Job, first: string): Promise<void> {
    const tried = [first];
    ports.log.info({ destination: spec.key, server: first }, 'deferred, trying the next server');
    for (let end = 'next'; end !== 'done'; ) {
      redialling += 1;
      moving.add(job);
      const at = await connect(tried, () => job.failedHandshake);
      redialling -= 1;
      if (stopped) return; // It is still in the queue, and those who have it are marked.
      const isWanted = moving.delete(job);
      if (!isWanted || at instanceof DialError || !ports.mayCarry() || !job.mayRun()) {
        if (isWanted) job.withdrawn();
        end = 'done';
      } else {
        const run = job.run(slotAt(at, true, tried.length + 1));
        track(run);
        end = await run;
        if (end === 'next') tried.push(at.server);
      }
      if (!(at instanceof DialError)) quit(at.link);
      if (stopped) return;
    }
    pump();
  }

  function quit(connection: Connection): void {
    live.delete(connection);
    if (connection.usable) connection.quit();
  }

  function keep(at: ConnectedServer): void {
    if (stopped) {
      at.link.quit();
      return;
    }
    const timer = setTimeout(() => {
      const place = idle.findIndex((kept) => kept.at === at);
      if (place >= 0) idle.splice(place, 1);
      quit(at.link);
    }, IDLE_KEEP_MS);
    idle.push({ at, timer });
  }

  return {
    spec,
    add(job) {
      if (suspended !== null && now() < suspended.untilMs) {
        job.unreachable(suspended.answer, suspended.untilMs);
        return;
      }
      waiting.push(job);
      pump();
    },
    withdraw(job) {
      const at = waiting.indexOf(job);
      if (at >= 0) waiting.splice(at, 1)[0]?.withdrawn();
      else if (moving.delete(job)) job.withdrawn();
    },
    get isFull() {
      const most = failures > 0 ? PROBES_MAX : limits.isSlow ? WAITING_SLOW_MAX : WAITING_MAX;
      return waiting.length >= most;
    },
    get suspendedUntilMs() {
      return suspended !== null && now() < suspended.untilMs ? suspended.untilMs : 0;
    },
    get open() {
      return open();
    },
    get forgettable() {
      const isOver = suspended === null || now() >= suspended.untilMs + FAILURES_KEPT_MS;
      return waiting.length === 0 && open() === 0 && isOver && limits.isAtRest && servers.isAtRest;
    },
    pump,
    tryAgain() {
      suspended = null;
    },
    async stop(withinMs) {
      stopped = true;
      waiting.length = 0; // Their mails lie in the queue and are found again at the next start.
      for (const kept of idle.splice(0)) {
        clearTimeout(kept.timer);
        kept.at.link.quit();
      }
      const cut = setTimeout(() => {
        for (const connection of live) connection.drop();
      }, withinMs);
      await Promise.all(runs);
      clearTimeout(cut);
      for (const connection of live) connection.drop();
    },
  };
}

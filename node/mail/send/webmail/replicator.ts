/** Replicates changes between the webmail servers, and tracks since when each has been behind. */

import type { PollResponse } from '#node/partners/webmail/protocol/poll.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { copyFailedSignIns, copyMailboxes, replaceLost } from './copy-between-servers.ts';
import type { ServerClient } from './server-client.ts';

const PAUSE_MS = 2000; // Messages are delivered to each server directly, so most rows already match.
const RETRY_PAUSE_MS = 15_000;
const SLOW_REPLICATION_MS = 10_000; // A replication that takes longer is shown to administrators.

export interface Replicator {
  /** Records a server's latest poll response. */
  onPoll(client: ServerClient, response: PollResponse): void;
  /** Call when a server is unreachable or removed. */
  markOffline(name: string): void;
  behindSinceMs(name: string): number | null;
  /** The responding servers whose every change this one is known to have. */
  listSyncedSources(name: string): string[];
  stop(): Promise<void>;
}

interface OnlineServer {
  readonly client: ServerClient;
  readonly response: PollResponse;
}

interface ReplicatorPorts {
  readonly gateway: string;
  readonly now: () => number;
  readonly onChange: () => void;
  readonly log: Log;
}

const changeVersion = ({ response }: OnlineServer): string => `${response.store} ${response.last}`;
const pairKey = (from: OnlineServer, to: OnlineServer): string =>
  `${from.client.route.name} ${to.client.route.name} ${to.response.store}`;

export const createReplicator = (ports: ReplicatorPorts): Replicator => new MailboxReplicator(ports);

class MailboxReplicator implements Replicator {
  readonly #ports: ReplicatorPorts;
  readonly #online = new Map<string, OnlineServer>();
  /** For each pair of servers, the last change of the source that the target has. */
  readonly #replicatedUpTo = new Map<string, string>();
  /** The same for failed sign-ins. */
  readonly #failureCursors = new Map<string, string>();
  /** For each pair, how far the target is known to have the source's changes, whichever gateway copied them. */
  readonly #confirmed = new Map<string, { readonly store: string; readonly last: number }>();
  readonly #behindSince = new Map<string, number>();
  #timer: NodeJS.Timeout | undefined;
  #running: Promise<void> = Promise.resolve();
  #isWaiting = false;
  #stopped = false;

  constructor(ports: ReplicatorPorts) {
    this.#ports = ports;
  }

  #pendingPairs(): [OnlineServer, OnlineServer][] {
    return [...this.#online.values()].flatMap((from) =>
      [...this.#online.values()]
        .filter(
          (to) =>
            to !== from &&
            (this.#replicatedUpTo.get(pairKey(from, to)) !== changeVersion(from) || to.response.lost > 0),
        )
        .map((to): [OnlineServer, OnlineServer] => [from, to]),
    );
  }

  #markBehind(name: string): void {
    if (this.#behindSince.has(name)) return;
    this.#behindSince.set(name, this.#ports.now());
    this.#ports.onChange();
  }

  async #copy(from: OnlineServer, to: OnlineServer): Promise<void> {
    const { name } = to.client.route;
    const slowTimer = setTimeout(() => this.#markBehind(name), SLOW_REPLICATION_MS);
    try {
      if (to.response.lost > 0) await replaceLost(from.client, to.client);
      const { hasLease, isComplete, last } = await copyMailboxes(from.client, to.client, this.#ports.gateway);
      if (hasLease) this.#replicatedUpTo.set(pairKey(from, to), `${from.response.store} ${last}`);
      if (isComplete) this.#confirmed.set(pairKey(from, to), { store: from.response.store, last });
      this.#behindSince.delete(name);
      this.#ports.onChange();
      if (hasLease) await this.#copyFailures(from, to);
    } catch (error) {
      const { message } = error as Error;
      if (!this.#behindSince.has(name))
        this.#ports.log.warn(
          { from: from.client.route.name, to: name, error: message },
          'cannot replicate mailboxes',
        );
      this.#markBehind(name);
      throw error;
    } finally {
      clearTimeout(slowTimer);
    }
  }

  /** Runs after the mailboxes, and never fails their replication. */
  async #copyFailures(from: OnlineServer, to: OnlineServer): Promise<void> {
    const pair = pairKey(from, to);
    const cursor = this.#failureCursors.get(pair) ?? '';
    const next = await copyFailedSignIns(from.client, to.client, cursor).catch((error: Error) => {
      this.#ports.log.warn(
        { to: to.client.route.name, error: error.message },
        'cannot replicate failed sign-ins',
      );
      return cursor;
    });
    this.#failureCursors.set(pair, next);
  }

  async #copyAll(): Promise<number> {
    let pauseMs = PAUSE_MS;
    for (const [from, to] of this.#pendingPairs()) {
      if (this.#stopped) return 0;
      await this.#copy(from, to).catch(() => {
        pauseMs = RETRY_PAUSE_MS;
      });
    }
    return pauseMs;
  }

  #schedule(): void {
    if (this.#isWaiting || this.#stopped || this.#pendingPairs().length === 0) return;
    this.#isWaiting = true;
    this.#running = this.#copyAll().then((pauseMs) => {
      this.#timer = setTimeout(() => this.#resume(), pauseMs);
    });
  }

  #resume(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#isWaiting = false;
    this.#schedule();
  }

  onPoll(client: ServerClient, response: PollResponse): void {
    const hasRecovered = !this.#online.has(client.route.name);
    this.#online.set(client.route.name, { client, response });
    if (hasRecovered && this.#timer)
      this.#resume(); // The pause may have been caused by this server.
    else this.#schedule();
  }

  markOffline(name: string): void {
    this.#online.delete(name);
  }

  behindSinceMs(name: string): number | null {
    return this.#behindSince.get(name) ?? null;
  }

  listSyncedSources(name: string): string[] {
    const to = this.#online.get(name);
    if (!to || to.response.lost > 0) return [];
    return [...this.#online]
      .filter(([, from]) => {
        const position = this.#confirmed.get(pairKey(from, to));
        return position?.store === from.response.store && position.last >= from.response.last;
      })
      .map(([source]) => source)
      .sort();
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    clearTimeout(this.#timer);
    await this.#running;
    clearTimeout(this.#timer);
  }
}

/**
 * Long-polls one webmail server: pairs the gateway with it, sends the settings and fetches submitted items. A server
 * that hangs or misbehaves does not affect the others.
 */

import { hash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { PollResponse } from '#node/partners/webmail/protocol/poll.ts';
import { pickBasicSettings } from '#node/partners/webmail/protocol/shared-settings.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { WebmailFile, WebmailRoute } from '#node/storage/queue/webmail-state.ts';
import { createServerClient, type DialServer, type ServerClient, ServerError } from './server-client.ts';
import type { SubmissionsFolder } from './submissions-folder.ts';

const RETRY_MIN_MS = 1000;
const RETRY_MAX_MS = 30_000;
/** In a poll, tells the server that this gateway serves its requests. */
const ACCEPTS_REQUESTS = '1';

type SharedState = Pick<WebmailFile, 'settings' | 'hosts' | 'isStandby'>;

export interface FollowServerPorts {
  /** This gateway's name. */
  readonly gateway: string;
  readonly submissions: SubmissionsFolder;
  readonly dial: DialServer;
  readonly onResponse: (response: PollResponse) => void;
  readonly onError: (error: ServerError) => void;
  readonly log: Log;
}

export interface FollowedServer {
  readonly client: ServerClient;
  /** Sends changed settings to the server. */
  update(shared: SharedState): void;
  /** Call when the `protect` process has finished with this item. */
  onItemFinished(name: string): void;
  stop(): Promise<void>;
}

export const followServer = (
  route: WebmailRoute,
  initial: SharedState,
  ports: FollowServerPorts,
): FollowedServer => new ServerFollower(route, initial, ports);

class ServerFollower implements FollowedServer {
  readonly client: ServerClient;
  readonly #ports: FollowServerPorts;
  #shared: SharedState;
  /** The state that the server has; null if it must be sent again. */
  #serverState: SharedState | null = null;
  /** The items whose receipt has been acknowledged to the server. */
  readonly #acknowledged = new Set<string>();
  #features: PollResponse['features'];
  #stopped = false;
  #wake = (): void => {};
  readonly #running: Promise<void>;

  constructor(route: WebmailRoute, initial: SharedState, ports: FollowServerPorts) {
    this.client = createServerClient(route, ports.dial);
    this.#ports = ports;
    this.#shared = initial;
    this.#running = this.#run();
  }

  update(next: SharedState): void {
    this.#shared = next;
    if (this.#serverState !== null) runInBackground(() => this.#register());
  }

  onItemFinished(name: string): void {
    runInBackground(() => this.#fetchItem(name));
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    this.#wake();
    this.client.close();
    await this.#running;
  }

  async #register(): Promise<void> {
    const next = this.#shared;
    if (this.#serverState === null) {
      await this.client.pair({
        body: { secret: this.client.route.secret, owner: clusterOwnerId(next.settings) },
      });
      // A poll without a cursor returns at once.
      this.#features = (await this.client.poll({ query: { gateway: this.#ports.gateway } })).features;
    }
    if (!isJsonEqual(this.#serverState?.settings, next.settings)) {
      const acceptsAllSettings = this.#features?.includes('open-settings');
      await this.client.putSettings({
        body: acceptsAllSettings ? next.settings : pickBasicSettings(next.settings),
      });
    }
    if (
      next.hosts &&
      this.#features?.includes('host-certificates') &&
      !isJsonEqual(this.#serverState?.hosts, next.hosts)
    )
      await this.client.putHosts({ body: next.hosts });
    this.#serverState = next;
  }

  async #fetchItem(name: string): Promise<void> {
    const state = this.#ports.submissions.getState(name);
    const params = { name };
    if (state === 'taken' || state === 'refused') {
      await this.client.deleteSubmission({ params });
      this.#acknowledged.delete(name);
      this.#ports.submissions.remove(name);
      return;
    }
    const reservation = { params, query: { gateway: this.#ports.gateway } };
    if (state === 'unknown') {
      const isAccepted = await this.client.releaseSubmission(reservation).then(
        () => true,
        (error: ServerError) => {
          if (error.status === 409 || error.status === 404) return false; // Older servers lack the route.
          throw error;
        },
      );
      this.#acknowledged.delete(name);
      this.#ports.submissions.finishReturn(name, isAccepted);
      return;
    }
    if (state === 'absent') {
      const content = await this.client.fetchSubmission(reservation).catch((error: ServerError) => {
        if (error.status === 404) return null; // Another gateway has claimed it.
        throw error;
      });
      if (content === null) return;
      await this.#ports.submissions.save(name, content.octets);
    }
    if (this.#acknowledged.has(name)) return;
    await this.client.confirmSubmission({ params });
    this.#acknowledged.add(name);
  }

  async #fetchItems(response: PollResponse): Promise<void> {
    for (const { name } of response.posts) {
      if (this.#stopped) return;
      await this.#fetchItem(name).catch((error: Error) => {
        if (error instanceof ServerError && error.kind !== 'other') throw error;
        this.#ports.log.error(
          { server: this.client.route.name, name, error: error.message },
          'cannot fetch an item from the webmail server',
        );
      });
    }
  }

  async #pollServer(onResponse: () => void): Promise<void> {
    for (let cursor = ''; !this.#stopped;) {
      if (this.#serverState !== this.#shared) await this.#register();
      const requests = this.#shared.isStandby ? 'standby' : ACCEPTS_REQUESTS;
      const response = await this.client.poll({
        query: { gateway: this.#ports.gateway, mark: cursor, requests },
      });
      if (this.#stopped) return;
      onResponse();
      cursor = response.mark;
      if (!isJsonEqual(this.#features, response.features)) this.#serverState = null; // It was upgraded between two polls.
      this.#ports.onResponse(response);
      await this.#fetchItems(response);
    }
  }

  async #run(): Promise<void> {
    let waitMs = RETRY_MIN_MS;
    while (!this.#stopped) {
      try {
        await this.#pollServer(() => {
          waitMs = RETRY_MIN_MS;
        });
      } catch (error) {
        if (this.#stopped) return;
        this.#serverState = null;
        this.#ports.onError(
          error instanceof ServerError ? error : new ServerError('other', (error as Error).message),
        );
        await new Promise<void>((resolve) => {
          const timer = setTimeout(resolve, waitMs);
          this.#wake = () => {
            clearTimeout(timer);
            resolve();
          };
        });
        waitMs = Math.min(2 * waitMs, RETRY_MAX_MS);
      }
    }
  }
}

/** Retries the task once. After a second failure the next poll fails too, and reports the error. */
function runInBackground(task: () => Promise<void>): void {
  task()
    .catch(() => sleep(RETRY_MIN_MS).then(task))
    .catch(() => {});
}

const isJsonEqual = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b);

/** Identifies the cluster. It is the same on all its gateways and reveals nothing. */
const clusterOwnerId = (settings: object): string =>
  hash('sha256', `owner of mailboxes ${(settings as { nameKey?: string }).nameKey ?? ''}`).slice(0, 32);

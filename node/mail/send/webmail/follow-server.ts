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

export function followServer(
  route: WebmailRoute,
  initial: SharedState,
  ports: FollowServerPorts,
): FollowedServer {
  const { gateway, submissions, dial, onError, log } = ports;
  const client = createServerClient(route, dial);
  let shared = initial;
  /** The state that the server has; null if it must be sent again. */
  let serverState: SharedState | null = null;
  /** The items whose receipt has been acknowledged to the server. */
  const acknowledged = new Set<string>();
  let features: PollResponse['features'];
  let stopped = false;
  let wake = (): void => {};

  async function register(): Promise<void> {
    const next = shared;
    if (serverState === null) {
      await client.pair({ body: { secret: route.secret, owner: clusterOwnerId(next.settings) } });
      // A poll without a cursor returns at once.
      ({ features } = await client.poll({ query: { gateway } }));
    }
    if (!isJsonEqual(serverState?.settings, next.settings)) {
      const acceptsAllSettings = features?.includes('open-settings');
      await client.putSettings({
        body: acceptsAllSettings ? next.settings : pickBasicSettings(next.settings),
      });
    }
    if (next.hosts && features?.includes('host-certificates') && !isJsonEqual(serverState?.hosts, next.hosts))
      await client.putHosts({ body: next.hosts });
    serverState = next;
  }

  async function fetchItem(name: string): Promise<void> {
    const state = submissions.getState(name);
    const params = { name };
    if (state === 'taken' || state === 'refused') {
      await client.deleteSubmission({ params });
      acknowledged.delete(name);
      submissions.remove(name);
      return;
    }
    const reservation = { params, query: { gateway } };
    if (state === 'unknown') {
      const isAccepted = await client.releaseSubmission(reservation).then(
        () => true,
        (error: ServerError) => {
          if (error.status === 409 || error.status === 404) return false; // Older servers lack the route.
          throw error;
        },
      );
      acknowledged.delete(name);
      submissions.finishReturn(name, isAccepted);
      return;
    }
    if (state === 'absent') {
      const content = await client.fetchSubmission(reservation).catch((error: ServerError) => {
        if (error.status === 404) return null; // Another gateway has claimed it.
        throw error;
      });
      if (content === null) return;
      await submissions.save(name, content.octets);
    }
    if (acknowledged.has(name)) return;
    await client.confirmSubmission({ params });
    acknowledged.add(name);
  }

  async function fetchItems(response: PollResponse): Promise<void> {
    for (const { name } of response.posts) {
      if (stopped) return;
      await fetchItem(name).catch((error: Error) => {
        if (error instanceof ServerError && error.kind !== 'other') throw error;
        log.error(
          { server: route.name, name, error: error.message },
          'cannot fetch an item from the webmail server',
        );
      });
    }
  }

  async function pollServer(onResponse: () => void): Promise<void> {
    for (let cursor = ''; !stopped; ) {
      if (serverState !== shared) await register();
      const requests = shared.isStandby ? 'standby' : '1';
      const response = await client.poll({ query: { gateway, mark: cursor, requests } });
      if (stopped) return;
      onResponse();
      cursor = response.mark;
      if (!isJsonEqual(features, response.features)) serverState = null; // It was upgraded between two polls.
      ports.onResponse(response);
      await fetchItems(response);
    }
  }

  async function run(): Promise<void> {
    let waitMs = RETRY_MIN_MS;
    while (!stopped) {
      try {
        await pollServer(() => {
          waitMs = RETRY_MIN_MS;
        });
      } catch (error) {
        if (stopped) return;
        serverState = null;
        onError(error instanceof ServerError ? error : new ServerError('other', (error as Error).message));
        await new Promise<void>((resolve) => {
          const timer = setTimeout(resolve, waitMs);
          wake = () => {
            clearTimeout(timer);
            resolve();
          };
        });
        waitMs = Math.min(2 * waitMs, RETRY_MAX_MS);
      }
    }
  }

  const running = run();
  const runInBackground = (task: () => Promise<void>): void => {
    task()
      .catch(() => sleep(RETRY_MIN_MS).then(task))
      .catch(() => {}); // The next poll fails too, and reports the error.
  };
  return {
    client,
    update(next) {
      shared = next;
      if (serverState !== null) runInBackground(register);
    },
    onItemFinished: (name) => runInBackground(() => fetchItem(name)),
    async stop() {
      stopped = true;
      wake();
      client.close();
      await running;
    },
  };
}

const isJsonEqual = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b);

/** Identifies the cluster. It is the same on all its gateways and reveals nothing. */
const clusterOwnerId = (settings: object): string =>
  hash('sha256', `owner of mailboxes ${(settings as { nameKey?: string }).nameKey ?? ''}`).slice(0, 32);

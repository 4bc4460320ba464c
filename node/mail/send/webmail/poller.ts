/**
 * Polls each webmail server: fetches what external users have submitted, replicates mailboxes between the servers, and
 * publishes their status to `web`.
 *
 * An item stays on its server until this gateway has imported it, so a crash can repeat a step
 * but loses nothing.
 */

import { watchFolder } from '#node/mail/send/queue/watched-folder.ts';
import type { PollResponse } from '#node/partners/webmail/protocol/poll.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { WebmailFile, WebmailRoute } from '#node/storage/queue/webmail-state.ts';
import { AwaitedRowCopier } from './awaited-row-copier.ts';
import { type FollowedServer, followServer } from './follow-server.ts';
import { createRequestRelay } from './relay-requests.ts';
import { createReplicator, type Replicator } from './replicator.ts';
import type { DialServer, ServerError } from './server-client.ts';
import { StatusFile } from './status-file.ts';
import { openSubmissionsFolder, parseFinishedName } from './submissions-folder.ts';

export interface PollerPorts {
  readonly layout: Pick<Layout, 'webmailSubmissions' | 'webmailState'>;
  /** This gateway's name. */
  readonly gateway: string;
  readonly dial: DialServer;
  readonly now: () => number;
  /** Called when a server becomes reachable. */
  readonly onReachable: (name: string) => void;
  readonly log: Log;
}

export interface WebmailPoller {
  /** Call when the servers or their settings change. */
  update(file: WebmailFile | null): void;
  stop(): Promise<void>;
}

interface Server {
  readonly follower: FollowedServer;
  readonly copier: AwaitedRowCopier;
  /** The items in its last response; null while it is unreachable. */
  listedItems: ReadonlySet<string> | null;
  /** Null until it has responded. */
  respondedAtMs: number | null;
}

export async function startWebmailPoller(ports: PollerPorts): Promise<WebmailPoller> {
  const { layout, gateway, dial, now, onReachable, log } = ports;
  const submissions = await openSubmissionsFolder(layout.webmailSubmissions);
  const requests = createRequestRelay(layout.webmailSubmissions, log);
  const servers = new Map<string, Server>();
  const status = new StatusFile(layout.webmailState, now);
  const replicator: Replicator = createReplicator({
    gateway,
    now,
    onChange: () => status.write(replicator),
    log,
  });
  const stopping = new Set<Promise<void>>();

  function onResponse(server: Server, response: PollResponse): void {
    const { client } = server.follower;
    const { name } = client.route;
    requests.onPoll(client, response);
    const hasRecovered = server.listedItems === null;
    server.listedItems = new Set(response.posts.map((submission) => submission.name));
    server.respondedAtMs = now();
    status.recordResponse(name, response, { hasRecovered });
    const allServers = [...servers.values()];
    if (allServers.every(({ listedItems }) => listedItems !== null))
      status.refusedPosts = submissions.prune(
        (submission) => allServers.some(({ listedItems }) => listedItems?.has(submission)),
        now(),
      );
    // Servers that are known to be down are skipped, so that users do not wait for them.
    const others = allServers
      .map(({ follower }) => follower.client)
      .filter((other) => other !== client && status.findProblem(other.route.name) !== 'away');
    server.copier.copy(client, others, response.awaitedRows ?? []);
    replicator.onPoll(client, response);
    status.write(replicator);
    if (hasRecovered) onReachable(name);
  }

  function onError(server: Server, error: ServerError): void {
    const { name } = server.follower.client.route;
    if (status.findProblem(name) !== error.kind)
      log.warn({ server: name, error: error.message }, 'webmail server');
    status.recordError(name, error, server.respondedAtMs);
    server.listedItems = null;
    replicator.markOffline(name);
    status.write(replicator);
  }

  function follow(route: WebmailRoute, file: WebmailFile): void {
    const server: Server = {
      listedItems: null,
      respondedAtMs: null,
      copier: new AwaitedRowCopier(),
      follower: followServer(route, file, {
        gateway,
        submissions,
        dial,
        log,
        onResponse: (response) => onResponse(server, response),
        onError: (error) => onError(server, error),
      }),
    };
    servers.set(route.name, server);
  }

  function removeServer(name: string): void {
    const stopped = servers.get(name)?.follower.stop() ?? Promise.resolve();
    servers.delete(name);
    status.remove(name);
    replicator.markOffline(name);
    stopping.add(stopped);
    void stopped.finally(() => stopping.delete(stopped));
  }

  function onFile(file: string): void {
    requests.onFile(file);
    const name = parseFinishedName(file);
    if (name === null || submissions.getState(name) === 'absent') return;
    for (const { listedItems, follower } of servers.values())
      if (listedItems?.has(name)) follower.onItemFinished(name);
  }

  const watcher = await watchFolder(layout.webmailSubmissions, onFile, log);

  return {
    update(file) {
      status.needsUpgrade = file?.needsUpgrade ?? false;
      const routes = new Map((file?.servers ?? []).map((route) => [route.name, route]));
      for (const [name, { follower }] of servers)
        if (JSON.stringify(routes.get(name)) !== JSON.stringify(follower.client.route)) removeServer(name);
      for (const route of routes.values()) {
        const existing = servers.get(route.name);
        if (existing) existing.follower.update(file as WebmailFile);
        else follow(route, file as WebmailFile);
      }
      status.write(replicator);
    },
    async stop() {
      watcher.stop();
      await Promise.all([
        replicator.stop(),
        ...[...servers.values()].map(({ follower }) => follower.stop()),
        ...stopping,
      ]);
      await submissions.close();
    },
  };
}

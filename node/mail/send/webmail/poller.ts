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
import { createRequestRelay, type RequestRelay } from './relay-requests.ts';
import { createReplicator, type Replicator } from './replicator.ts';
import type { DialServer, ServerError } from './server-client.ts';
import { StatusFile } from './status-file.ts';
import { openSubmissionsFolder, parseFinishedName, type SubmissionsFolder } from './submissions-folder.ts';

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
  const folder = ports.layout.webmailSubmissions;
  const submissions = await openSubmissionsFolder(folder);
  const servers = new PolledServers(ports, submissions);
  const watcher = await watchFolder(folder, (file) => servers.onFile(file), ports.log);
  return {
    update: (file) => servers.update(file),
    async stop() {
      watcher.stop();
      await servers.stop();
      await submissions.close();
    },
  };
}

class PolledServers {
  readonly #ports: PollerPorts;
  readonly #submissions: SubmissionsFolder;
  readonly #requests: RequestRelay;
  readonly #status: StatusFile;
  readonly #replicator: Replicator;
  readonly #servers = new Map<string, Server>();
  /** The removed servers that have not stopped yet. */
  readonly #stopping = new Set<Promise<void>>();

  constructor(ports: PollerPorts, submissions: SubmissionsFolder) {
    const { layout, gateway, now, log } = ports;
    this.#ports = ports;
    this.#submissions = submissions;
    this.#requests = createRequestRelay(layout.webmailSubmissions, log);
    this.#status = new StatusFile(layout.webmailState, now);
    this.#replicator = createReplicator({ gateway, now, onChange: () => this.#writeStatus(), log });
  }

  update(file: WebmailFile | null): void {
    this.#status.needsUpgrade = file?.needsUpgrade ?? false;
    const routes = new Map((file?.servers ?? []).map((route) => [route.name, route]));
    for (const [name, { follower }] of this.#servers)
      if (JSON.stringify(routes.get(name)) !== JSON.stringify(follower.client.route)) this.#remove(name);
    for (const route of routes.values()) {
      const existing = this.#servers.get(route.name);
      if (existing) existing.follower.update(file as WebmailFile);
      else this.#follow(route, file as WebmailFile);
    }
    this.#writeStatus();
  }

  /** Call for each file that appears in the submissions folder. */
  onFile(file: string): void {
    this.#requests.onFile(file);
    const name = parseFinishedName(file);
    if (name === null || this.#submissions.getState(name) === 'absent') return;
    for (const { listedItems, follower } of this.#servers.values())
      if (listedItems?.has(name)) follower.onItemFinished(name);
  }

  stop(): Promise<unknown> {
    return Promise.all([
      this.#replicator.stop(),
      ...[...this.#servers.values()].map(({ follower }) => follower.stop()),
      ...this.#stopping,
    ]);
  }

  #follow(route: WebmailRoute, file: WebmailFile): void {
    const { gateway, dial, log } = this.#ports;
    const server: Server = {
      listedItems: null,
      respondedAtMs: null,
      copier: new AwaitedRowCopier(),
      follower: followServer(route, file, {
        gateway,
        submissions: this.#submissions,
        dial,
        log,
        onResponse: (response) => this.#onResponse(server, response),
        onError: (error) => this.#onError(server, error),
      }),
    };
    this.#servers.set(route.name, server);
  }

  #remove(name: string): void {
    const stopped = this.#servers.get(name)?.follower.stop() ?? Promise.resolve();
    this.#servers.delete(name);
    this.#status.remove(name);
    this.#replicator.markOffline(name);
    this.#stopping.add(stopped);
    void stopped.finally(() => this.#stopping.delete(stopped));
  }

  #onResponse(server: Server, response: PollResponse): void {
    const { client } = server.follower;
    const { name } = client.route;
    this.#requests.onPoll(client, response);
    const hasRecovered = server.listedItems === null;
    server.listedItems = new Set(response.posts.map((submission) => submission.name));
    server.respondedAtMs = this.#ports.now();
    this.#status.recordResponse(name, response, { hasRecovered });
    this.#pruneSubmissions();
    // Servers that are known to be down are skipped, so that users do not wait for them.
    const others = [...this.#servers.values()]
      .map(({ follower }) => follower.client)
      .filter((other) => other !== client && this.#status.findProblem(other.route.name) !== 'away');
    server.copier.copy(client, others, response.awaitedRows ?? []);
    this.#replicator.onPoll(client, response);
    this.#writeStatus();
    if (hasRecovered) this.#ports.onReachable(name);
  }

  #onError(server: Server, error: ServerError): void {
    const { name } = server.follower.client.route;
    if (this.#status.findProblem(name) !== error.kind)
      this.#ports.log.warn({ server: name, error: error.message }, 'webmail server');
    this.#status.recordError(name, error, server.respondedAtMs);
    server.listedItems = null;
    this.#replicator.markOffline(name);
    this.#writeStatus();
  }

  /** Does nothing while a server is unreachable, because that server may still list any submission. */
  #pruneSubmissions(): void {
    const servers = [...this.#servers.values()];
    if (servers.some(({ listedItems }) => listedItems === null)) return;
    this.#status.refusedPosts = this.#submissions.prune(
      (submission) => servers.some(({ listedItems }) => listedItems?.has(submission)),
      this.#ports.now(),
    );
  }

  #writeStatus(): void {
    this.#status.write(this.#replicator);
  }
}

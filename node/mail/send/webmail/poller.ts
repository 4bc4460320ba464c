/**
 * Polls each webmail server: fetches what external users have submitted, replicates mailboxes between the servers, and
 * publishes their status to `web`.
 *
 * An item stays on its server until this gateway has imported it, so a crash can repeat a step
 * but loses nothing.
 */

import { watchFolder } from '#node/mail/send/queue/watched-folder.ts';
import { type PollResponse, WEBMAIL_FEATURES } from '#node/partners/webmail/protocol/poll.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { FILE_MODE } from '#node/platform/files/modes.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import {
  NO_WEBMAIL,
  type WebmailFile,
  type WebmailProblem,
  type WebmailRoute,
  type WebmailServerState,
  type WebmailState,
} from '#node/storage/queue/webmail-state.ts';
import { AwaitedRowCopier } from './awaited-row-copier.ts';
import { type FollowedServer, followServer } from './follow-server.ts';
import { createRequestRelay } from './relay-requests.ts';
import { createReplicator } from './replicator.ts';
import type { DialServer, ServerError } from './server-client.ts';
import { openSubmissionsFolder, parseFinishedName } from './submissions-folder.ts';

const FREE_BYTES_PRECISION = 2; // Free space is rounded, so that small fluctuations do not rewrite the status file.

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
  const states = new Map<string, Omit<WebmailServerState, 'behindSinceMs'>>();
  let refusedPosts = 0;
  let needsUpgrade = false;
  let lastWrittenText = readTextIfExists(layout.webmailState) ?? '';
  const replicator = createReplicator({ gateway, now, onChange: () => writeState(), log });
  const stopping = new Set<Promise<void>>();

  function writeState(): void {
    const rows = [...states.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
    const state: WebmailState = {
      ...NO_WEBMAIL,
      servers: rows.map((row) => {
        const hasAllOf = replicator.listSyncedSources(row.name);
        return {
          ...row,
          behindSinceMs: replicator.behindSinceMs(row.name),
          ...(hasAllOf.length > 0 && { hasAllOf }),
          ...(needsUpgrade && isOlderRelease(row) && { isOutdated: true as const }),
        };
      }),
      refusedPosts,
    };
    const text = JSON.stringify(state);
    if (text === lastWrittenText || (lastWrittenText === '' && rows.length === 0)) return;
    replaceFile(layout.webmailState, text, FILE_MODE);
    lastWrittenText = text;
  }

  function onResponse(server: Server, response: PollResponse): void {
    const { client } = server.follower;
    const { name } = client.route;
    requests.onPoll(client, response);
    const hasRecovered = server.listedItems === null;
    const previous = states.get(name);
    server.listedItems = new Set(response.posts.map((submission) => submission.name));
    server.respondedAtMs = now();
    const { freeBytes, freeBytesMin } = response.counts;
    const problem = detectProblem(response);
    const isOngoing = problem && previous?.problem?.kind === problem.kind;
    states.set(name, {
      name,
      problem: problem && { ...problem, sinceMs: isOngoing ? (previous.problem?.sinceMs ?? now()) : now() },
      features: response.features,
      seenAtMs: hasRecovered ? now() : (previous?.seenAtMs ?? now()),
      counts: {
        ...response.counts,
        freeBytes: Number(freeBytes.toPrecision(FREE_BYTES_PRECISION)),
        freeBytesMin,
      },
    });
    const allServers = [...servers.values()];
    if (allServers.every(({ listedItems }) => listedItems !== null))
      refusedPosts = submissions.prune(
        (submission) => allServers.some(({ listedItems }) => listedItems?.has(submission)),
        now(),
      );
    // Servers that are known to be down are skipped, so that users do not wait for them.
    const others = allServers
      .map(({ follower }) => follower.client)
      .filter((other) => other !== client && states.get(other.route.name)?.problem?.kind !== 'away');
    server.copier.copy(client, others, response.awaitedRows ?? []);
    replicator.onPoll(client, response);
    writeState();
    if (hasRecovered) onReachable(name);
  }

  function onError(server: Server, { kind, message }: ServerError): void {
    const { name } = server.follower.client.route;
    const previous = states.get(name);
    const isNew = previous?.problem?.kind !== kind;
    if (isNew) log.warn({ server: name, error: message }, 'webmail server');
    const sinceMs = isNew ? now() : (previous?.problem?.sinceMs ?? now());
    const problem = { kind, text: message, sinceMs };
    states.set(name, {
      name,
      problem,
      seenAtMs: server.respondedAtMs, // A healthy server's polls are not written to the file.
      counts: previous?.counts ?? null,
      features: previous?.features,
    });
    server.listedItems = null;
    replicator.markOffline(name);
    writeState();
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
    states.delete(name);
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
      needsUpgrade = file?.needsUpgrade ?? false;
      const routes = new Map((file?.servers ?? []).map((route) => [route.name, route]));
      for (const [name, { follower }] of servers)
        if (JSON.stringify(routes.get(name)) !== JSON.stringify(follower.client.route)) removeServer(name);
      for (const route of routes.values()) {
        const existing = servers.get(route.name);
        if (existing) existing.follower.update(file as WebmailFile);
        else follow(route, file as WebmailFile);
      }
      writeState();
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

function detectProblem({ counts, lost }: PollResponse): { kind: WebmailProblem; text: string } | null {
  if (lost > 0) return { kind: 'damaged', text: `the files of ${lost} messages are missing from its disk` };
  if (counts.freeBytes < counts.freeBytesMin)
    return { kind: 'full', text: 'its disk is full and it cannot accept mail' };
  return null;
}

const isOlderRelease = ({
  counts,
  features = [],
}: Pick<WebmailServerState, 'counts' | 'features'>): boolean =>
  counts !== null && WEBMAIL_FEATURES.some((feature) => !features.includes(feature));

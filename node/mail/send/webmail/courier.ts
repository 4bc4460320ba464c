/**
 * What `send` does for webmail beside the mails: it stays in touch with each webmail server, takes what partners have written there,
 * copies mailboxes between the servers, and tells `web` how they are.
 *
 * A post goes through `waits` → `taken` on this gateway and stays at its server until then, so that a crash at any moment repeats a step
 * and loses nothing.
 */
import type { Layout } from '#node/platform/config/layout.ts';
import { FILE_MODE } from '#node/platform/files/modes.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { replaceFile } from '#node/platform/files/replace-file.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import {
  NO_WEBMAIL,
  type WebmailFile,
  type WebmailRoute,
  type WebmailServerState,
  type WebmailState,
} from '#node/storage/queue/webmail-state.ts';
import { type Followed, followServer } from './follow-server.ts';
import { endedPost, openPostsFolder } from './posts-folder.ts';
import { copier } from './replicator.ts';
import type { DialServer, LineFault } from './server-client.ts';
import type { PollResponse } from '#node/partners/webmail/protocol/poll.ts';

const FREE_DIGITS = 2; // The disk of a server is never quite still; that is no news.

export interface CourierPorts {
  readonly layout: Pick<Layout, 'webmailPosts' | 'webmailState'>;
  /** Names this gateway. */
  readonly gateway: string;
  readonly dial: DialServer;
  /** Tells the names in a folder, again and again, until it is stopped. */
  readonly watch: (
    folder: string,
    tell: (file: string) => void,
    log: Log,
  ) => Promise<{ readonly stop: () => void }>;
  readonly now: () => number;
  /** A server answers that did not before. */
  readonly onBack: (name: string) => void;
  readonly log: Log;
}

export interface Courier {
  /** The servers, or what they are told, have changed. */
  update(file: WebmailFile | null): void;
  stop(): Promise<void>;
}

interface Server {
  readonly followed: Followed;
  /** The posts that it had when it answered last; null: it does not answer. */
  listed: ReadonlySet<string> | null;
}

export async function startCourier(ports: CourierPorts): Promise<Courier> {
  const { layout, gateway, dial, watch, now, onBack, log } = ports;
  const posts = await openPostsFolder(layout.webmailPosts);
  const servers = new Map<string, Server>();
  const states = new Map<string, Omit<WebmailServerState, 'behindSinceMs'>>();
  let refusedPosts = 0;
  let written = readTextIfExists(layout.webmailState) ?? '';
  const copies = copier({ gateway, now, onChange: () => write(), log });
  const stopping = new Set<Promise<void>>();

  function write(): void {
    const rows = [...states.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
    const state: WebmailState = {
      ...NO_WEBMAIL,
      servers: rows.map((row) => ({ ...row, behindSinceMs: copies.behindSinceMs(row.name) })),
      refusedPosts,
    };
    const text = JSON.stringify(state);
    if (text === written || (written === '' && rows.length === 0)) return;
    replaceFile(layout.webmailState, text, FILE_MODE);
    written = text;
  }

  function heard(server: Server, news: PollResponse): void {
    const { line } = server.followed;
    const { name } = line.way;
    const isBack = server.listed === null;
    const before = states.get(name);
    server.listed = new Set(news.posts.map((post) => post.name));
    const { freeBytes, freeBytesMin } = news.counts;
    const problem = problemOf(news);
    const isOld = problem && before?.problem?.kind === problem.kind;
    states.set(name, {
      name,
      problem: problem && { ...problem, sinceMs: isOld ? (before.problem?.sinceMs ?? now()) : now() },
      seenAtMs: isBack ? now() : (before?.seenAtMs ?? now()),
      counts: { ...news.counts, freeBytes: Number(freeBytes.toPrecision(FREE_DIGITS)), freeBytesMin },
    });
    const all = [...servers.values()];
    if (all.every(({ listed }) => listed !== null))
      refusedPosts = posts.tidy((post) => all.some(({ listed }) => listed?.has(post)), now());
    write();
    copies.heard(line, news);
    if (isBack) onBack(name);
  }

  function failed(server: Server, { kind, message }: LineFault): void {
    const { name } = server.followed.line.way;
    const before = states.get(name);
    const isNew = before?.problem?.kind !== kind;
    if (isNew) log.warn({ server: name, error: message }, 'webmail server');
    const sinceMs = isNew ? now() : (before?.problem?.sinceMs ?? now());
    // As long as all was well it was seen again and again, without a word in the file.
    const seenAtMs = server.listed === null ? (before?.seenAtMs ?? null) : now();
    states.set(name, {
      name,
      problem: { kind, text: message, sinceMs },
      seenAtMs,
      counts: before?.counts ?? null,
    });
    server.listed = null;
    copies.away(name);
    write();
  }

  function follow(way: WebmailRoute, file: WebmailFile): void {
    const server: Server = {
      listed: null,
      followed: followServer(way, file, {
        ...{ gateway, posts, dial, log },
        onNews: (news) => heard(server, news),
        onFault: (fault) => failed(server, fault),
      }),
    };
    servers.set(way.name, server);
  }

  function leave(name: string): void {
    const stopped = servers.get(name)?.followed.stop() ?? Promise.resolve();
    servers.delete(name);
    states.delete(name);
    copies.away(name);
    stopping.add(stopped);
    void stopped.finally(() => stopping.delete(stopped));
  }

  const marks = await watch(
    layout.webmailPosts,
    (file) => {
      const name = endedPost(file);
      if (name === null || posts.stateOf(name) === 'absent') return;
      for (const { listed, followed } of servers.values()) if (listed?.has(name)) followed.ended(name);
    },
    log,
  );

  return {
    update(file) {
      const ways = new Map((file?.servers ?? []).map((way) => [way.name, way]));
      for (const [name, { followed }] of servers)
        if (JSON.stringify(ways.get(name)) !== JSON.stringify(followed.line.way)) leave(name);
      for (const way of ways.values()) {
        const known = servers.get(way.name);
        if (known) known.followed.tell(file as WebmailFile);
        else follow(way, file as WebmailFile);
      }
      write();
    },
    async stop() {
      marks.stop();
      await Promise.all([
        copies.stop(),
        ...[...servers.values()].map(({ followed }) => followed.stop()),
        ...stopping,
      ]);
      await posts.close();
    },
  };
}

function problemOf({
  counts,
  lost,
}: PollResponse): Pick<NonNullable<WebmailServerState['problem']>, 'kind' | 'text'> | null {
  if (lost > 0) return { kind: 'damaged', text: `files of ${lost} mails are gone from its disk` };
  if (counts.freeBytes < counts.freeBytesMin)
    return { kind: 'full', text: 'its disk is full, it takes no mail' };
  return null;
}

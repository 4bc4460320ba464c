/**
 * Stays in touch with one webmail server: makes the gateway known there, tells it the settings, and takes what partners have written.
 * One that hangs or talks nonsense holds up nobody else.
 */
import { createHash } from 'node:crypto';
import { setTimeout as wait } from 'node:timers/promises';
import { type PollResponse, pollResponseSchema } from '#node/partners/webmail/protocol/poll.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { WebmailFile, WebmailRoute } from '#node/storage/queue/webmail-state.ts';
import type { PostsFolder } from './posts-folder.ts';
import { type DialServer, LineFault, type ServerLine, serverLine } from './server-client.ts';

const AGAIN_MS = 1000;
const AGAIN_MS_MAX = 30_000;

type Told = Pick<WebmailFile, 'settings'>;

export interface FollowPorts {
  /** Names this gateway. */
  readonly gateway: string;
  readonly posts: PostsFolder;
  readonly dial: DialServer;
  readonly onNews: (news: PollResponse) => void;
  readonly onFault: (fault: LineFault) => void;
  readonly log: Log;
}

export interface Followed {
  readonly line: ServerLine;
  /** What it has to know has changed. */
  tell(told: Told): void;
  /** The mail line is done with this post. */
  ended(name: string): void;
  stop(): Promise<void>;
}

export function followServer(way: WebmailRoute, first: Told, ports: FollowPorts): Followed {
  const { gateway, posts, dial, onNews, onFault, log } = ports;
  const line = serverLine(way, dial);
  let told = first;
  /** What it knows; null: it has to be told anew. */
  let known: Told | null = null;
  /** Posts that it knows to be here. */
  const kept = new Set<string>();
  let stopped = false;
  let wake = (): void => {};

  async function introduce(): Promise<void> {
    const next = told;
    if (known === null)
      await line.tell('POST', '/pair', { secret: way.secret, owner: ownerOf(next.settings) });
    if (!isSame(known?.settings, next.settings)) await line.tell('PUT', '/settings', next.settings);
    known = next;
  }

  async function take(name: string): Promise<void> {
    const state = posts.stateOf(name);
    const path = `/posts/${name}`;
    if (state === 'taken' || state === 'refused') {
      await line.tell('DELETE', path);
      kept.delete(name);
      posts.done(name);
      return;
    }
    if (state === 'absent') {
      const found = await line
        .fetch(`${path}?gateway=${encodeURIComponent(gateway)}`)
        .catch((error: LineFault) => {
          if (error.status === 404) return null; // With another gateway.
          throw error;
        });
      if (found === null) return;
      await posts.save(name, found.octets);
    }
    if (kept.has(name)) return;
    await line.tell('PUT', path);
    kept.add(name);
  }

  async function takeAll({ posts: listed }: PollResponse): Promise<void> {
    for (const { name } of listed) {
      if (stopped) return;
      await take(name).catch((error: Error) => {
        if (error instanceof LineFault && error.kind !== 'other') throw error;
        log.error({ server: way.name, name, error: error.message }, 'what a partner wrote was not fetched');
      });
    }
  }

  async function stayInTouch(onAnswer: () => void): Promise<void> {
    for (let mark = ''; !stopped; ) {
      if (known !== told) await introduce();
      const query = new URLSearchParams({ gateway, mark });
      const news = await line.ask('GET', `/news?${query}`, pollResponseSchema);
      if (stopped) return;
      onAnswer();
      mark = news.mark;
      onNews(news);
      await takeAll(news);
    }
  }

  async function run(): Promise<void> {
    let waitMs = AGAIN_MS;
    while (!stopped) {
      try {
        await stayInTouch(() => {
          waitMs = AGAIN_MS;
        });
      } catch (error) {
        if (stopped) return;
        known = null;
        onFault(error instanceof LineFault ? error : new LineFault('other', (error as Error).message));
        await new Promise<void>((resolve) => {
          const timer = setTimeout(resolve, waitMs);
          wake = () => {
            clearTimeout(timer);
            resolve();
          };
        });
        waitMs = Math.min(2 * waitMs, AGAIN_MS_MAX);
      }
    }
  }

  const running = run();
  const beside = (what: () => Promise<void>): void => {
    what()
      .catch(() => wait(AGAIN_MS).then(what))
      .catch(() => {}); // The next question for news fails, too, and says why.
  };
  return {
    line,
    tell(next) {
      told = next;
      if (known !== null) beside(introduce);
    },
    ended: (name) => beside(() => take(name)),
    async stop() {
      stopped = true;
      wake();
      line.close();
      await running;
    },
  };
}

const isSame = (one: unknown, other: unknown): boolean => JSON.stringify(one) === JSON.stringify(other);

/** The same on all gateways of a cluster, and of no use to anybody. */
const ownerOf = (settings: object): string =>
  createHash('sha256')
    .update(`owner of mailboxes ${(settings as { nameKey?: string }).nameKey ?? ''}`)
    .digest('hex')
    .slice(0, 32);

/** Sees to it that the webmail servers hold the same: copies when one has changed, and knows since when one lacks something. */

import type { PollResponse } from '#node/partners/webmail/protocol/poll.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { copyFailedSignIns, copyMailboxes, replaceLost } from './copy-mailboxes.ts';
import type { ServerLine } from './server-client.ts';

const PAUSE_MS = 2000; // Mails come to each server by themselves: most rows are the same already.
const AFTER_FAULT_MS = 15_000;
const LONG_MS = 10_000; // Of a copy that operators are told of.

export interface Copier {
  /** What a server has said last. */
  heard(line: ServerLine, news: PollResponse): void;
  /** It does not answer, or is not one of ours any more. */
  away(name: string): void;
  behindSinceMs(name: string): number | null;
  stop(): Promise<void>;
}

interface Here {
  readonly line: ServerLine;
  readonly news: PollResponse;
}

export function copier(ports: {
  readonly gateway: string;
  readonly now: () => number;
  readonly onChange: () => void;
  readonly log: Log;
}): Copier {
  const { gateway, now, onChange, log } = ports;
  const here = new Map<string, Here>();
  /** `from to` → the change of `from` that `to` has. */
  const done = new Map<string, string>();
  /** The same, of failed sign-ins. */
  const failedMarks = new Map<string, string>();
  const behind = new Map<string, number>();
  let timer: NodeJS.Timeout | undefined;
  let running: Promise<void> = Promise.resolve();
  let isWaiting = false;
  let stopped = false;

  const stand = ({ news }: Here): string => `${news.store} ${news.last}`;
  const pairOf = (from: Here, to: Here): string =>
    `${from.line.way.name} ${to.line.way.name} ${to.news.store}`;
  const open = (): [Here, Here][] =>
    [...here.values()].flatMap((from) =>
      [...here.values()]
        .filter((to) => to !== from && (done.get(pairOf(from, to)) !== stand(from) || to.news.lost > 0))
        .map((to): [Here, Here] => [from, to]),
    );

  function lacks(name: string): void {
    if (behind.has(name)) return;
    behind.set(name, now());
    onChange();
  }

  async function copy(from: Here, to: Here): Promise<void> {
    const { name } = to.line.way;
    const slow = setTimeout(lacks, LONG_MS, name);
    try {
      if (to.news.lost > 0) await replaceLost(from.line, to.line);
      const { isOurs, last } = await copyMailboxes(from.line, to.line, gateway);
      if (isOurs) done.set(pairOf(from, to), `${from.news.store} ${last}`);
      if (behind.delete(name)) onChange();
      if (isOurs) await copyFailures(from, to);
    } catch (error) {
      const { message } = error as Error;
      if (!behind.has(name))
        log.warn({ from: from.line.way.name, to: name, error: message }, 'mailboxes not copied');
      lacks(name);
      throw error;
    } finally {
      clearTimeout(slow);
    }
  }

  /** Behind the mailboxes, and never in their way. */
  async function copyFailures(from: Here, to: Here): Promise<void> {
    const pair = pairOf(from, to);
    const mark = failedMarks.get(pair) ?? '';
    const next = await copyFailedSignIns(from.line, to.line, mark).catch((error: Error) => {
      log.warn({ to: to.line.way.name, error: error.message }, 'failed sign-ins not copied');
      return mark;
    });
    failedMarks.set(pair, next);
  }

  async function turn(): Promise<number> {
    let pauseMs = PAUSE_MS;
    for (const [from, to] of open()) {
      if (stopped) return 0;
      await copy(from, to).catch(() => {
        pauseMs = AFTER_FAULT_MS;
      });
    }
    return pauseMs;
  }

  function look(): void {
    if (isWaiting || stopped || open().length === 0) return;
    isWaiting = true;
    running = turn().then((pauseMs) => {
      timer = setTimeout(goOn, pauseMs);
    });
  }

  function goOn(): void {
    clearTimeout(timer);
    timer = undefined;
    isWaiting = false;
    look();
  }

  return {
    heard(line, news) {
      const isBack = !here.has(line.way.name);
      here.set(line.way.name, { line, news });
      if (isBack && timer)
        goOn(); // What it was waited for may be over.
      else look();
    },
    away: (name) => void here.delete(name),
    behindSinceMs: (name) => behind.get(name) ?? null,
    async stop() {
      stopped = true;
      clearTimeout(timer);
      await running;
      clearTimeout(timer);
    },
  };
}

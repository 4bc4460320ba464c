/**
 * `protect` and `send` tell their gateway's `peer` process what became of mails, and ask whether one may leave.
 *
 * News are gathered for GATHER_MS and told once. What cannot be told is lost: the comparison of every minute finds it.
 * On a gateway of its own, which has no `spool/shadow.json`, nothing is gathered and nobody is called.
 */
import type { Layout } from '#node/platform/config/layout.ts';
import { ipcClient } from '#node/platform/ipc/client.ts';
import { tokenFileOf } from '#node/platform/ipc/server.ts';
import type { Extension } from './fence-file.ts';
import {
  NOTIFICATIONS_MAX,
  type ProgressCalls,
  type ProgressNotification,
  type Verdict,
  type VerdictsAnswer,
} from './local-wire.ts';

const GATHER_MS = 20; // What is told later than a kill is delivered twice; told one by one it costs more than the mails.
const WAITING_MAX = 50_000; // Of a process that does not answer.

export interface ProgressClient {
  tell(notification: ProgressNotification): void;
  tellDoubtful(count: number): void;
  /** null: not answered. */
  verdicts(ids: readonly string[]): Promise<readonly Verdict[] | null>;
  /** null: not answered, or there is none. */
  extension(): Promise<Extension | null>;
  /** Tells what is left. */
  close(): Promise<void>;
}

export function progressClient(layout: Layout, isInCluster: () => boolean): ProgressClient {
  const ipc = ipcClient(layout.progressSocket, tokenFileOf(layout.progressSocket));
  let waiting: ProgressNotification[] = [];
  let doubtful = 0;
  let timer: NodeJS.Timeout | null = null;

  async function flush(): Promise<void> {
    timer = null;
    const notification = waiting.splice(0, NOTIFICATIONS_MAX);
    try {
      if (notification.length > 0)
        await ipc.call('news', { news: notification } satisfies ProgressCalls['news']);
      if (doubtful > 0) {
        const count = doubtful;
        await ipc.call('doubtful', { count } satisfies ProgressCalls['doubtful']);
        doubtful -= count;
      }
    } catch {
      waiting = [];
    }
    if (waiting.length > 0) plan(0);
  }

  function plan(waitMs: number): void {
    timer ??= setTimeout(() => void flush(), waitMs);
  }

  return {
    tell(notification) {
      if (!isInCluster()) return;
      if (waiting.length < WAITING_MAX) waiting.push(notification);
      plan(GATHER_MS);
    },
    tellDoubtful(count) {
      doubtful += count;
      plan(GATHER_MS);
    },
    async verdicts(ids) {
      try {
        const { verdicts } = await ipc.call<VerdictsAnswer>('verdicts', { ids });
        return verdicts;
      } catch {
        return null;
      }
    },
    extension: () =>
      ipc.call<Extension | null>('extension', null satisfies ProgressCalls['extension']).catch(() => null),
    async close() {
      if (timer) clearTimeout(timer);
      await flush();
      ipc.close();
    },
  };
}

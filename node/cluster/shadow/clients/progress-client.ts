/**
 * The client with which `protect` and `send` report progress to the local `peer` process and check whether a message
 * may be sent.
 *
 * Notifications are batched for BATCH_DELAY_MS and sent once. Any that fail are dropped, and the comparison that runs
 * every minute catches up. On a standalone gateway, which has no `spool/shadow.json`, nothing is queued or sent.
 */
import type { Layout } from '#node/platform/config/layout.ts';
import { createIpcClient } from '#node/platform/ipc/client.ts';
import type { FenceExtension } from '../protocol/fence-file.ts';
import {
  NOTIFICATIONS_MAX,
  type ProgressCalls,
  type ProgressNotification,
  type Verdict,
} from '../protocol/local-protocol.ts';

/** Messages still unreported at a crash are delivered twice, but reporting each one singly would cost more than delivering it. */
const BATCH_DELAY_MS = 20;
const PENDING_MAX = 50_000; // Queue limit while `peer` does not respond.

export interface ProgressClient {
  notify(notification: ProgressNotification): void;
  /** Returns null without a response. */
  getVerdicts(ids: readonly string[]): Promise<readonly Verdict[] | null>;
  /** Returns null without a response, or if there is no extension. */
  getExtension(): Promise<FenceExtension | null>;
  /** Sends the remaining notifications. */
  close(): Promise<void>;
}

export function createProgressClient(layout: Layout, isInCluster: () => boolean): ProgressClient {
  const ipc = createIpcClient<ProgressCalls>(layout.progressSocket);
  let pending: ProgressNotification[] = [];
  let timer: NodeJS.Timeout | null = null;

  async function flush(): Promise<void> {
    timer = null;
    const batch = pending.splice(0, NOTIFICATIONS_MAX);
    try {
      if (batch.length > 0) await ipc.call('notify', { notifications: batch });
    } catch {
      pending = [];
    }
    if (pending.length > 0) schedule(0);
  }

  function schedule(waitMs: number): void {
    timer ??= setTimeout(() => void flush(), waitMs);
  }

  return {
    notify(notification) {
      if (!isInCluster()) return;
      if (pending.length < PENDING_MAX) pending.push(notification);
      schedule(BATCH_DELAY_MS);
    },
    async getVerdicts(ids) {
      try {
        const { verdicts } = await ipc.call('verdicts', { ids });
        return verdicts;
      } catch {
        return null;
      }
    },
    getExtension: () => ipc.call('extension', null).catch(() => null),
    async close() {
      if (timer) clearTimeout(timer);
      await flush();
      ipc.close();
    },
  };
}

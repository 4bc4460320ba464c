/**
 * The ValidatePort client, over the socket of the `validate` process.
 *
 * Calls wait for a restart until RESTART_WAIT_MS after the process went down. After that they reject immediately with
 * `unavailable`, so that messages do not queue up behind a stopped process.
 */

import type { Layout } from '#node/platform/config/layout.ts';
import { createIpcClient } from '#node/platform/ipc/client.ts';
import { type Call, portClient } from '#node/platform/ipc/port.ts';
import { pause } from '#node/platform/runtime/pause.ts';
import { VALIDATE_METHODS, type ValidatePort, type ValidateStreams } from './port.ts';

const RESTART_WAIT_MS = 10_000; // Covers the supervisor's first back-offs and the process's start-up.
const POLL_MS = 100;
const RESPONSE_TIMEOUT_MS = 30_000; // Twice the time that unresponsive servers can cost. Any longer means that the process hangs.

export interface ValidateClient extends ValidatePort {
  /** Changes whenever earlier results may be stale: the process has new information, or has gone down. */
  readonly revision: number;
  close(): void;
}

export function createValidateClient(
  layout: Pick<Layout, 'validateSocket'>,
  restartWaitMs: number = RESTART_WAIT_MS,
): ValidateClient {
  const ipc = createIpcClient<ValidatePort, ValidateStreams>(layout.validateSocket);
  const closed = new AbortController();
  let revision = 0;
  let downSinceMs: number | null = performance.now();

  async function follow(): Promise<void> {
    while (!closed.signal.aborted) {
      const changes = ipc.stream('changes', null, () => {
        downSinceMs = null;
        revision += 1;
      });
      await changes.done.catch(() => {}); // However the stream ended, the process is down or stopping.
      if (downSinceMs === null) {
        downSinceMs = performance.now();
        revision += 1;
      }
      await pause(POLL_MS, closed.signal);
    }
  }
  void follow();

  const call: Call<ValidatePort> = async (method, request) => {
    for (;;) {
      while (downSinceMs !== null) {
        if (closed.signal.aborted || performance.now() - downSinceMs > restartWaitMs) throw unavailable();
        await pause(POLL_MS, closed.signal);
      }
      const watchdog = setTimeout(() => ipc.close(), RESPONSE_TIMEOUT_MS);
      try {
        return await ipc.call(method, request);
      } catch (error) {
        if ((error as { code?: unknown }).code !== 'disconnected') throw error;
        await pause(POLL_MS, closed.signal); // Gives `follow` time to notice too.
      } finally {
        clearTimeout(watchdog);
      }
    }
  };

  return {
    ...portClient<ValidatePort>(VALIDATE_METHODS, call),
    get revision() {
      return revision;
    },
    close() {
      closed.abort();
      ipc.close();
    },
  };
}

const unavailable = (): Error =>
  Object.assign(new Error('the validate process is not responding'), { code: 'unavailable' });

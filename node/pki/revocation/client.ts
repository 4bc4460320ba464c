/**
 * ValidatePort over the socket of the `validate` process, which may restart or be away.
 *
 * Whoever asks waits for a process that restarts, for RESTART_WAIT_MS from its end on. After that the answer is
 * `unavailable`, at once: mails must not queue up behind a process that somebody has stopped.
 */
import type { Layout } from '#node/platform/config/layout.ts';
import { ipcClient } from '#node/platform/ipc/client.ts';
import { tokenFileOf } from '#node/platform/ipc/server.ts';
import { pause } from '#node/storage/ledger/client.ts';
import type { ValidatePort } from './port.ts';

const RESTART_WAIT_MS = 10_000; // The supervisor's first back-offs and the start of the process fit into it.
const POLL_MS = 100;
const RESPONSE_TIMEOUT_MS = 30_000; // Twice what silent servers cost there: whoever needs longer hangs.

export interface ValidateClient extends ValidatePort {
  /** Another one whenever earlier answers may not count any more: something new is known there, or nobody is there. */
  readonly revision: number;
  close(): void;
}

export function validateClient(
  layout: Pick<Layout, 'validateSocket'>,
  restartWaitMs: number = RESTART_WAIT_MS,
): ValidateClient {
  const ipc = ipcClient(layout.validateSocket, tokenFileOf(layout.validateSocket));
  const closed = new AbortController();
  let revision = 0;
  let downSinceMs: number | null = performance.now();

  async function follow(): Promise<void> {
    while (!closed.signal.aborted) {
      const changes = ipc.stream('changes', null, () => {
        downSinceMs = null;
        revision += 1;
      });
      await changes.done.catch(() => {}); // However it ended: it is away or on its way down.
      if (downSinceMs === null) {
        downSinceMs = performance.now();
        revision += 1;
      }
      await pause(POLL_MS, closed.signal);
    }
  }
  void follow();

  async function call<T>(method: keyof ValidatePort, request: unknown): Promise<T> {
    for (;;) {
      while (downSinceMs !== null) {
        if (closed.signal.aborted || performance.now() - downSinceMs > restartWaitMs) throw unavailable();
        await pause(POLL_MS, closed.signal);
      }
      const hangs = setTimeout(() => ipc.close(), RESPONSE_TIMEOUT_MS);
      try {
        return await ipc.call<T>(method, request);
      } catch (error) {
        if ((error as { code?: unknown }).code !== 'disconnected') throw error;
        await pause(POLL_MS, closed.signal); // `follow` sees it, too.
      } finally {
        clearTimeout(hangs);
      }
    }
  }

  return {
    get revision() {
      return revision;
    },
    statusOf: (request) => call('statusOf', request),
    issuersOf: (request) => call('issuersOf', request),
    close() {
      closed.abort();
      ipc.close();
    },
  };
}

const unavailable = (): Error =>
  Object.assign(new Error('the validate process is not responding'), { code: 'unavailable' });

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
  const connection = new ValidateConnection(layout.validateSocket, restartWaitMs);
  return {
    ...portClient<ValidatePort>(VALIDATE_METHODS, connection.call),
    get revision() {
      return connection.revision;
    },
    close: () => connection.close(),
  };
}

/** Knows from the stream of changes whether the process is up. */
class ValidateConnection {
  readonly #ipc: ReturnType<typeof createIpcClient<ValidatePort, ValidateStreams>>;
  readonly #restartWaitMs: number;
  readonly #closed = new AbortController();
  #revision = 0;
  #downSinceMs: number | null = performance.now();

  constructor(socket: string, restartWaitMs: number) {
    this.#ipc = createIpcClient<ValidatePort, ValidateStreams>(socket);
    this.#restartWaitMs = restartWaitMs;
    void this.#follow();
  }

  get revision(): number {
    return this.#revision;
  }

  readonly call: Call<ValidatePort> = async (method, request) => {
    const { signal } = this.#closed;
    for (;;) {
      while (this.#downSinceMs !== null) {
        if (signal.aborted || performance.now() - this.#downSinceMs > this.#restartWaitMs)
          throw unavailable();
        await pause(POLL_MS, signal);
      }
      const watchdog = setTimeout(() => this.#ipc.close(), RESPONSE_TIMEOUT_MS);
      try {
        return await this.#ipc.call(method, request);
      } catch (error) {
        if ((error as { code?: unknown }).code !== 'disconnected') throw error;
        await pause(POLL_MS, signal); // Gives `#follow` time to notice too.
      } finally {
        clearTimeout(watchdog);
      }
    }
  };

  close(): void {
    this.#closed.abort();
    this.#ipc.close();
  }

  async #follow(): Promise<void> {
    const { signal } = this.#closed;
    while (!signal.aborted) {
      const changes = this.#ipc.stream('changes', null, () => {
        this.#downSinceMs = null;
        this.#revision += 1;
      });
      await changes.done.catch(() => {}); // However the stream ended, the process is down or stopping.
      if (this.#downSinceMs === null) {
        this.#downSinceMs = performance.now();
        this.#revision += 1;
      }
      await pause(POLL_MS, signal);
    }
  }
}

const unavailable = (): Error =>
  Object.assign(new Error('the validate process is not responding'), { code: 'unavailable' });

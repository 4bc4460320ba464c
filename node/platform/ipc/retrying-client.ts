/**
 * Calls of a process of this gateway that outlast its restart: one that breaks is made again, for `waitMs` at most. Only for calls
 * that may be made twice.
 */
import { setTimeout as wait } from 'node:timers/promises';
import { IpcError, ipcClient } from './client.ts';
import { tokenFileOf } from './server.ts';

const RETRY_MS = 50;

export interface RetryingClient<Method extends string> {
  call<T>(method: Method, request: unknown): Promise<T>;
  close(): void;
}

/** Rejects with what `unavailable` makes of the last problem when the time is over. */
export function retryingClient<Method extends string>(
  socketPath: string,
  waitMs: number,
  unavailable: (problem: string) => Error,
): RetryingClient<Method> {
  const ipc = ipcClient(socketPath, tokenFileOf(socketPath));
  let closed = false;
  return {
    async call<T>(method: Method, request: unknown): Promise<T> {
      const untilMs = performance.now() + waitMs;
      for (;;) {
        try {
          return await ipc.call<T>(method, request);
        } catch (error) {
          if (!(error instanceof IpcError) || error.code !== 'disconnected') throw error;
          if (closed || performance.now() >= untilMs) throw unavailable(error.message);
          await wait(RETRY_MS);
        }
      }
    },
    close() {
      closed = true;
      ipc.close();
    },
  };
}

/** An IPC client that survives a restart of the server by retrying for up to `waitMs`. Only for idempotent calls. */
import { setTimeout as wait } from 'node:timers/promises';
import { IpcError, ipcClient } from './client.ts';
import { tokenFileOf } from './server.ts';

const RETRY_MS = 50;

export interface RetryingClient<Method extends string> {
  call<T>(method: Method, request: unknown): Promise<T>;
  close(): void;
}

/** After the time limit or `close`, calls reject with the error that `unavailable` creates. */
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
        if (closed) throw unavailable('the client is closed');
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

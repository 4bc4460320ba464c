/** An IPC client that survives a restart of the server by retrying for up to `waitMs`. Only for idempotent calls. */
import { setTimeout as sleep } from 'node:timers/promises';
import { createIpcClient, type IpcClient, IpcError } from './client.ts';
import { socketServerName } from './socket-server.ts';

const RETRY_MS = 50;

/** After the time limit or `close`, calls reject with the error from `createUnavailableError`. */
export function createRetryingClient<Port>(
  socketPath: string,
  waitMs: number,
  createUnavailableError: (problem: string) => Error,
): Pick<IpcClient<Port>, 'call' | 'close'> {
  const ipc = createIpcClient<Port>(socketPath);
  let closed = false;
  return {
    async call(method, request) {
      const deadlineMs = performance.now() + waitMs;
      for (;;) {
        if (closed)
          throw createUnavailableError(
            `the connection to the ${socketServerName(socketPath)} process is closed`,
          );
        try {
          return await ipc.call(method, request);
        } catch (error) {
          if (!(error instanceof IpcError) || error.code !== 'disconnected') throw error;
          if (closed || performance.now() >= deadlineMs) throw createUnavailableError(error.message);
          await sleep(RETRY_MS);
        }
      }
    },
    close() {
      closed = true;
      ipc.close();
    },
  };
}

/** The client of the add-in's back end. It does not wait for one that is restarting, because a user is typing. */

import { createIpcClient } from '#node/platform/ipc/client.ts';
import { portClient } from '#node/platform/ipc/port.ts';
import { ADD_IN_REQUESTS, type AddInBackend } from './port.ts';

export function createAddInClient(socketPath: string): AddInBackend & { close(): void } {
  const ipc = createIpcClient<AddInBackend>(socketPath);
  return { ...portClient<AddInBackend>(ADD_IN_REQUESTS, ipc.call), close: ipc.close };
}

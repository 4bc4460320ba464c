/** PublicKeysPort over its socket. Rejects with IpcError while `web` is unavailable. */

import type { Layout } from '#node/platform/config/layout.ts';
import { createIpcClient } from '#node/platform/ipc/client.ts';
import { portClient } from '#node/platform/ipc/port.ts';
import { LOOKUP_METHODS, type LookupPort } from './port.ts';

export function createPublicKeysClient({ publishSocket }: Layout): LookupPort & { close(): void } {
  const { call, close } = createIpcClient<LookupPort>(publishSocket);
  return { ...portClient<LookupPort>(LOOKUP_METHODS, call), close };
}

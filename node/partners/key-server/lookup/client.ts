/** PublicKeysPort over its socket. Rejects with IpcError while `web` is unavailable. */
import type { Layout } from '#node/platform/config/layout.ts';
import { ipcClient } from '#node/platform/ipc/client.ts';
import { tokenFileOf } from '#node/platform/ipc/server.ts';
import type { ChallengePort, PublicKeysPort } from './port.ts';

export function publicKeysClient({
  publishSocket,
}: Layout): PublicKeysPort & ChallengePort & { close(): void } {
  const ipc = ipcClient(publishSocket, tokenFileOf(publishSocket));
  return {
    ofAddress: (request) => ipc.call('ofAddress', request),
    ofWebKeyName: (request) => ipc.call('ofWebKeyName', request),
    ofKey: (request) => ipc.call('ofKey', request),
    isPublished: (request) => ipc.call('isPublished', request),
    domainKeyDocument: (request) => ipc.call('domainKeyDocument', request),
    branding: (request) => ipc.call('branding', request),
    authorities: (request) => ipc.call('authorities', request),
    keyAuthorization: (request) => ipc.call('keyAuthorization', request),
    close: () => ipc.close(),
  };
}

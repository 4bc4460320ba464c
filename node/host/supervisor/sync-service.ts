/**
 * The socket on which `receive`, `send` and `portal` have their files synced (node/platform/files/delegated-sync.ts).
 * The supervisor serves it. If each process runs as a separate unit, `ledger` does.
 *
 * It has no token, so that units with their own permission options can use it. A sync reads and changes no content.
 */
import type { Layout } from '#node/platform/config/layout.ts';
import { createSyncHandler, delegateSyncs, type SyncPort } from '#node/platform/files/delegated-sync.ts';
import { createIpcClient, IpcError } from '#node/platform/ipc/client.ts';
import { type IpcServer, startIpcServer } from '#node/platform/ipc/server.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { isSupervised } from '#node/platform/runtime/started-by.ts';
import { waitFor } from '#node/platform/runtime/wait-for.ts';
import type { ProcessName } from './process-table.ts';

interface SyncServicePort extends SyncPort {
  ping(request: Record<never, never>): null;
}

export const SYNC_CLIENTS: readonly ProcessName[] = ['receive', 'send', 'portal'];

const CONNECT_RETRY_MS = 200;

/** In the Debian package, the supervisor needs access to each of these (node/host/systemd/rights-table.ts). */
export function syncedFolders(layout: Layout): string[] {
  return [
    layout.spoolIncoming,
    layout.spoolReady,
    layout.portalIncoming,
    layout.portalReady,
    layout.send,
    layout.queueIncoming,
    layout.queueReady,
    layout.queueReports,
    layout.queueState,
    layout.webmailSubmissions,
  ];
}

export function serveSyncs({ layout, log }: Pick<ProcessContext, 'layout' | 'log'>): Promise<IpcServer> {
  return startIpcServer<SyncServicePort>(layout.syncSocket, {
    calls: { sync: createSyncHandler(syncedFolders(layout)), ping: () => null },
    withoutToken: true,
    onError: (error, method) => log.error({ method, error: String(error) }, 'sync request failed'),
  });
}

/** Waits until the service is up. A request that is interrupted later is not repeated, since its sync may have failed. */
export async function connectToSyncService({ layout, log }: ProcessContext): Promise<void> {
  const client = createIpcClient<SyncServicePort>(layout.syncSocket, null);
  await waitFor(
    log,
    isSupervised() ? 'the supervisor' : 'the sync service of "sealgate run ledger"',
    () => client.call('ping', {}),
    (error) => error instanceof IpcError,
    CONNECT_RETRY_MS,
  );
  delegateSyncs((request) => client.call('sync', request));
}

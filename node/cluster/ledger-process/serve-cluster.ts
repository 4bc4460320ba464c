/** The ledger's IPC handlers for cluster status and administration. */

import type { ClusterAdministration, ClusterCalls } from '#node/cluster/administration/port.ts';
import type { IpcService } from '#node/platform/ipc/server.ts';
import type { ClusterPort, ClusterView } from '#node/storage/ledger/cluster-port.ts';

export function clusterCalls(
  cluster: ClusterPort,
  administration: ClusterAdministration,
): IpcService['calls'] {
  return {
    'cluster.view': () => cluster.view(),
    'cluster.claimSpool': ({ node, epoch }: ClusterCalls['cluster.claimSpool']) =>
      cluster.claimSpool(node, epoch),
    'cluster.renewSpool': ({ epoch }: ClusterCalls['cluster.renewSpool']) => cluster.renewSpool(epoch),
    'cluster.leads': ({ job }: ClusterCalls['cluster.leads']) => cluster.leads(job),
    'cluster.form': ({ meta }: ClusterCalls['cluster.form']) => administration.form(meta),
    'cluster.token': ({ role, meta }: ClusterCalls['cluster.token']) => administration.token(role, meta),
    'cluster.admit': (request: ClusterCalls['cluster.admit']) => administration.admit(request),
    'cluster.remove': ({ request, meta }: ClusterCalls['cluster.remove']) =>
      administration.remove(request, meta),
    'cluster.readmit': ({ node, request }: ClusterCalls['cluster.readmit']) =>
      administration.readmit(node, request),
    'cluster.recover': ({ request, meta }: ClusterCalls['cluster.recover']) =>
      administration.recover(request, meta),
    'cluster.details': () => administration.details(),
  };
}

/** Pushes the newest view whenever the client is ready, skipping intermediate ones. */
export async function pushViews(
  cluster: ClusterPort,
  push: (item: unknown) => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  let newest: ClusterView | null = null;
  let wake: () => void = () => {};
  const subscription = cluster.follow((view) => {
    newest = view;
    wake();
  });
  signal.addEventListener('abort', () => wake(), { once: true });
  try {
    while (!signal.aborted) {
      const view: ClusterView | null = newest;
      newest = null;
      if (view) await push(view);
      else
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
    }
  } finally {
    subscription.stop();
  }
}

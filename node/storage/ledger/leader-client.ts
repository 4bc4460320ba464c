/** Asks the `ledger` process whether this gateway is the one that runs a cluster-wide job. */
import { ipcClient } from '#node/platform/ipc/client.ts';
import { tokenFileOf } from '#node/platform/ipc/server.ts';
import type { ClusterPort } from './cluster-port.ts';
import { LEDGER_WAIT_MS, repeated } from './repeated-call.ts';

export function leaderClient(socketPath: string): Pick<ClusterPort, 'leads'> & { close(): void } {
  const ipc = ipcClient(socketPath, tokenFileOf(socketPath));
  const closed = new AbortController();
  return {
    leads: (job) => repeated(() => ipc.call('cluster.leads', { job }), LEDGER_WAIT_MS, closed.signal),
    close() {
      closed.abort();
      ipc.close();
    },
  };
}

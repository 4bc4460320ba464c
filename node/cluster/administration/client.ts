/**
 * ClusterPort and ClusterAdministration over the ledger's socket. As with `createLedgerClient`, calls survive a restart of
 * the ledger.
 */

import { createIpcClient, type IpcStream } from '#node/platform/ipc/client.ts';
import type { Call } from '#node/platform/ipc/port.ts';
import { pause } from '#node/platform/runtime/pause.ts';
import {
  LEDGER_WAIT_MS,
  RETRY_MAX_MS,
  RETRY_MIN_MS,
  retryWhileDisconnected,
} from '#node/storage/ledger/client.ts';
import type { ClusterPort, ClusterView } from '#node/storage/ledger/cluster-port.ts';
import type { LedgerStreams } from '#node/storage/ledger/wire.ts';
import type { ClusterAdministration, ClusterCalls } from './port.ts';

export interface ClusterClient extends ClusterPort, ClusterAdministration {
  close(): void;
}

export function createClusterClient(socketPath: string, waitMs: number = LEDGER_WAIT_MS): ClusterClient {
  const ipc = createIpcClient<ClusterCalls, LedgerStreams>(socketPath);
  const closed = new AbortController();

  const call: Call<ClusterCalls> = (method, params) =>
    retryWhileDisconnected(() => ipc.call(method, params), waitMs, closed.signal);

  async function follow(listener: (view: ClusterView) => void, stop: AbortSignal): Promise<void> {
    let stream: IpcStream | null = null;
    stop.addEventListener('abort', () => stream?.stop(), { once: true });
    let pauseMs = RETRY_MIN_MS;
    while (!stop.aborted) {
      stream = ipc.stream('cluster.follow', null, (view) => {
        pauseMs = RETRY_MIN_MS;
        if (!stop.aborted) listener(view);
      });
      // The stream fails only if the ledger is down or shutting down, so always reconnect.
      await stream.done.catch(() => {});
      await pause(pauseMs, stop);
      pauseMs = Math.min(pauseMs * 2, RETRY_MAX_MS);
    }
  }

  return {
    view: () => call('cluster.view', null),
    follow(listener) {
      const stopping = new AbortController();
      const done = follow(listener, AbortSignal.any([closed.signal, stopping.signal]));
      return { done, stop: () => stopping.abort() };
    },
    claimSpool: (node, epoch) => call('cluster.claimSpool', { node, epoch }),
    renewSpool: (epoch) => call('cluster.renewSpool', { epoch }),
    isLeader: (job) => call('cluster.isLeader', { job }),
    formCluster: (settings, meta) => call('cluster.form', { settings, meta }),
    createToken: (role, meta) => call('cluster.token', { role, meta }),
    admit: (request) => call('cluster.admit', request),
    checkAdmission: (request) => call('cluster.checkAdmission', request),
    remove: (request, meta) => call('cluster.remove', { request, meta }),
    readmit: (node, request) => call('cluster.readmit', { node, request }),
    recover: (request, meta) => call('cluster.recover', { request, meta }),
    details: () => call('cluster.details', null),
    close() {
      closed.abort();
      ipc.close();
    },
  };
}

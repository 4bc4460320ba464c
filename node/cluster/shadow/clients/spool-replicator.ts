/**
 * How a cluster changes the acceptance of a message: its name, and a copy on another gateway before the 250 reply. The
 * epoch increases each time a spool is taken over or handed back.
 *
 * On a standalone gateway this costs no more than reading the clock.
 */
import type { Layout } from '#node/platform/config/layout.ts';
import { createIpcClient, type IpcClient } from '#node/platform/ipc/client.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import type { SpoolingHook } from '#node/storage/spool/incoming-spool-file.ts';
import { SpoolError } from '#node/storage/spool/spool-writer.ts';
import type { CopyReply, CopyRequest, ShadowCalls } from '../protocol/local-protocol.ts';
import { watchSpoolPolicy } from '../protocol/spool-policy.ts';
import { COPY_BYTES_PER_MS, COPY_TIMEOUT_MS, QUERY_TIMEOUT_MS } from '../protocol/timing.ts';

/** A standalone gateway is always in its first epoch. */
const STANDALONE_EPOCH = 1;

export interface SpoolReplicator {
  /** The node and epoch used in the ids of new messages. */
  idPrefix(): { readonly node: string; readonly epoch: number };
  /** False while the gateway is leaving the cluster, and after it was removed. */
  isAccepting(): boolean;
  /** Startup check: `isAccepting` is up to date, and a message would get its copy if one is required. */
  isReady(): Promise<boolean>;
  /** True while a copy is required but no gateway is available to store it, or `peer` is down. Never rejects. */
  lacksReplicaTarget(): Promise<boolean>;
  /** The hook for `SpoolWriter.commit`, which rejects with SpoolError `not-copied`. Null if no copy is needed. */
  spoolingHook(spoolId: string): SpoolingHook | null;
  close(): void;
}

/** An SMTP session that began before the drain can still send messages, which would be left behind. */
const rejectWhileDraining: SpoolingHook = async () => {
  throw new SpoolError('not-copied', 'this gateway is handing over its messages');
};

export function createSpoolReplicator(layout: Layout, node: string, log: Log): SpoolReplicator {
  const policy = watchSpoolPolicy(layout.spoolPolicy, (error) =>
    log.error({ error: error.message }, 'policy of the cluster not read'),
  );
  const peer = createIpcClient<ShadowCalls>(layout.shadowSocket);
  const isCopyPossible = async (): Promise<boolean> =>
    policy.current()?.shadow !== 'require' || (await peer.call('canCopy', null).catch(() => false));
  return {
    idPrefix: () => policy.current() ?? { node, epoch: STANDALONE_EPOCH },
    isAccepting: () => policy.current()?.accepting ?? true,
    async lacksReplicaTarget() {
      if (policy.current()?.shadow !== 'require') return false;
      const lacksTarget = peer.call('lacksReplicaTarget', null).catch(() => true);
      return withTimeout(lacksTarget, QUERY_TIMEOUT_MS, () => true);
    },
    async isReady() {
      if (policy.current() === null) return true;
      // Null while `peer` does not know the state of the cluster.
      const accepting = await peer.call('accepting', null).catch(() => null);
      if (accepting !== policy.current()?.accepting) return false;
      if (!accepting) return true;
      return (await isCopyPossible()) && !(await this.lacksReplicaTarget());
    },
    spoolingHook(spoolId) {
      const { shadow: mode = 'off', accepting = true } = policy.current() ?? {};
      if (!accepting) return rejectWhileDraining;
      if (mode === 'off') return null;
      return async (sizeBytes, bytes) => {
        const outcome = await requestCopy(peer, { spoolId, sizeBytes, bytes });
        if (outcome === 'copied' || (outcome === 'none' && mode === 'prefer')) return;
        throw new SpoolError('not-copied', `no second copy: ${outcome}`);
      };
    },
    close: () => peer.close(),
  };
}

/**
 * Has the local `peer` process copy a message that is being accepted, and reports whether another gateway has stored it
 * durably. Never rejects: if `peer` is down or times out, the outcome is `none`.
 */
function requestCopy(peer: IpcClient<ShadowCalls>, request: CopyRequest): Promise<CopyReply['outcome']> {
  const outcome = peer.call('copy', request).then(
    (reply) => reply.outcome,
    () => 'none' as const,
  );
  return withTimeout(outcome, COPY_TIMEOUT_MS + request.sizeBytes / COPY_BYTES_PER_MS, () => 'none');
}

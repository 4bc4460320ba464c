/** The steps in opening a member's log: reading it without etcd, fetching from the other gateways, and catching up. */

import { setTimeout as sleep } from 'node:timers/promises';
import { LevelEventLog } from '#consensus/level-event-log.ts';
import type { PeerLog } from '#consensus/peer-log.ts';
import type { ReplicatedEventLog } from '#consensus/replicated/replicated-event-log.ts';
import { CLUSTER_STREAM } from '#domain/cluster/cluster.ts';
import type { ClusterFile } from '#node/cluster/membership/cluster-file.ts';
import { fetchLogRecords } from '#node/cluster/membership/generation/log-segments.ts';
import { type PeerClient, PeerError } from '#node/cluster/peer/link/peer-client.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { formatCount, reportStartProgress } from '#node/platform/runtime/start-status.ts';
import { assertLogReadable } from '#node/storage/ledger/log/format-gate.ts';
import type { LedgerIdentity } from '#node/storage/ledger/log/identity.ts';
import { ClusterKeyRing } from '#node/storage/ledger/log/key-ring.ts';

const CATCH_UP_POLL_MS = 100;
const PROGRESS_LOG_INTERVAL_MS = 5000;

/** Opens the log for reading, without etcd. */
export function openLocalLog(folder: string, { clusterId, signer }: LedgerIdentity): Promise<LevelEventLog> {
  return LevelEventLog.open({ folder, clusterId, signer, keys: () => null });
}

/** Builds the key ring from the local log and returns it with the log's head. */
export async function loadKeyRing(
  folder: string,
  identity: LedgerIdentity,
  file: ClusterFile,
): Promise<{ ring: ClusterKeyRing; head: Awaited<ReturnType<LevelEventLog['head']>> }> {
  const ring = new ClusterKeyRing(file.founder);
  const log = await openLocalLog(folder, identity);
  try {
    await assertLogReadable(log);
    for await (const event of log.readStream(CLUSTER_STREAM)) ring.apply([event]);
    return { ring, head: await log.head() };
  } finally {
    await log.close();
  }
}

/** Tries the gateways in turn, voters first because their logs are most likely complete. */
export function createPeerLog(client: PeerClient, file: () => ClusterFile): PeerLog {
  return {
    async *segments(from) {
      const { node, members } = file();
      const others = members.filter((member) => member.node !== node && member.peerAddress !== '');
      const ordered = [...others].sort((a, b) => Number(b.role === 'voter') - Number(a.role === 'voter'));
      let lastError: unknown = new PeerError('unknown-node', 'there is no other gateway');
      for (const peer of ordered) {
        try {
          yield* fetchLogRecords(client, peer.node, from);
          return;
        } catch (error) {
          lastError = error;
        }
      }
      throw lastError;
    },
  };
}

/** Resolves when the log has reached the position, and reports progress meanwhile. */
export async function waitForPosition(
  log: Pick<ReplicatedEventLog, 'status'>,
  position: bigint,
  logger: Log,
  stop: AbortSignal,
): Promise<void> {
  let logAtMs = performance.now() + PROGRESS_LOG_INTERVAL_MS;
  while (log.status().localHead < position && !stop.aborted) {
    const { localHead, reason } = log.status();
    reportStartProgress(() => `copied ${formatCount(localHead)} of ${formatCount(position)} events`);
    if (performance.now() > logAtMs) {
      logger.info({ at: String(localHead), of: String(position), reason }, 'catching up with the cluster');
      logAtMs = performance.now() + PROGRESS_LOG_INTERVAL_MS;
    }
    await sleep(CATCH_UP_POLL_MS);
  }
}

/** Throws if this gateway's signing key differs from the one it was admitted with. */
export function assertAdmittedKey(identity: LedgerIdentity, ring: ClusterKeyRing): void {
  if (ring.isTrusted(identity)) return;
  throw new Error(
    `the signing key of this gateway is not the one that the cluster knows of ${identity.node}: ` +
      'restore ledger/signing.key and ledger/identity.json from a backup of this gateway, or let it join anew',
  );
}

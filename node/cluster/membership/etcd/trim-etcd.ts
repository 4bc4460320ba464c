/**
 * Keeps etcd small: trims events that every gateway has stored, removes the originals of redacted events, reclaims
 * space when worthwhile, and clears the NOSPACE alarm. One voter does this at a time, holding `lock/trim`. When the
 * quota is exhausted no lock can be taken, so the voter whose member is the etcd leader does it.
 */

import type { EtcdAdministration } from '#consensus/etcd/etcd-administration.ts';
import { reclaimSpace } from '#consensus/etcd/reclaim-space.ts';
import type { Position } from '#consensus/event-log.ts';
import { type Compare, type KeyValueQuorum, QuorumError } from '#consensus/key-value-quorum.ts';
import { type TrimRules, trimLog } from '#consensus/replicated/trim-log.ts';
import type { KeyRing } from '#consensus/signing.ts';
import type { ClusterMemberState } from '#domain/cluster/cluster.ts';
import { isVoting } from '#domain/cluster/gateway-role.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { defragmentRedacted } from './defragment-redacted.ts';
import { displaceWal } from './displace-wal.ts';
import { urlToEndpoint } from './local-etcd.ts';

export const TRIM_JOB = 'trim';
const LOCK_KEY = `lock/${TRIM_JOB}`;
const TXN_TIMEOUT_MS = 10_000;
/** Above this fraction of the quota, operators are warned and space is reclaimed if worthwhile. */
export const LARGE_FRACTION = 1 / 4;
/** Defragment only if at most this fraction of the file is in use, since the member is unresponsive while that is copied. */
const DEFRAGMENT_FRACTION = 1 / 2;

export interface TrimPorts {
  readonly settings: Settings;
  readonly clusterId: string;
  readonly keys: KeyRing;
  readonly log: Log;
  /** Connects to etcd as its administrator, who alone may raise the floor. The caller closes the connection. */
  connectAsRoot(): KeyValueQuorum;
  /** Whether this gateway is the leader for the job. */
  isLeader(job: string): Promise<boolean>;
  lastRedaction(): Position;
}

export function createTrimRules(
  { settings, clusterId, keys }: Pick<TrimPorts, 'settings' | 'clusterId' | 'keys'>,
  quorum: KeyValueQuorum,
  members: readonly Pick<ClusterMemberState, 'node' | 'role'>[],
): TrimRules {
  const { keptEvents, silentMs } = settings.cluster.log;
  const gateways = members.filter(({ role }) => role !== 'witness').map(({ node }) => node);
  const rules = { quorum, clusterId, keys, gateways, silentMs, nowMs: Date.now(), timeoutMs: TXN_TIMEOUT_MS };
  return { ...rules, retainedEvents: BigInt(keptEvents) };
}

/** `ownAddress` is the address of this voter's member. Rejects with QuorumError or EtcdRefusal if trimming is not possible now. */
export async function trimEtcd(
  ports: TrimPorts,
  administration: EtcdAdministration,
  members: readonly ClusterMemberState[],
  ownAddress: string,
): Promise<void> {
  const { log, settings } = ports;
  const { quotaBytes } = settings.cluster.etcd;
  const voting = members.filter(isVoting);
  const addresses = voting.map(({ etcdClient }) => urlToEndpoint(etcdClient));
  const status = await administration.status(ownAddress);
  const isFull = (await administration.alarms()).some(({ kind }) => kind === 'no-space');
  const isResponsible = isFull ? status.leader === status.memberId : await ports.isLeader(TRIM_JOB);
  if (!isResponsible) return;
  // Reclaim space first, so that the floor can be written again.
  if (isFull) log.warn(await reclaimSpace(administration, addresses, quotaBytes), 'etcd was full');
  const root = ports.connectAsRoot();
  try {
    const fence = isFull ? {} : { fence: await trimLockFence(root) };
    const lastRedaction = ports.lastRedaction();
    const report = await trimLog({
      ...createTrimRules(ports, root, members),
      ...fence,
      lastRedaction,
      compact: true,
    });
    if (report.removed > 0) {
      log.info({ floor: String(report.floor), removed: report.removed }, 'etcd trimmed');
    }
    if (lastRedaction > 0n && report.floor >= lastRedaction) {
      const defragmented = await defragmentRedacted(root, administration, addresses, lastRedaction);
      if (defragmented.length > 0)
        log.info({ members: defragmented }, 'erased data removed from the database of etcd');
      if ((await displaceWal(root, administration, addresses, lastRedaction)) === 'finished')
        log.info('erased data displaced from the write-ahead log of etcd');
    }
  } finally {
    root.close();
  }
  const { dbBytes, dbInUseBytes } = await administration.status(ownAddress);
  if (dbBytes < quotaBytes * LARGE_FRACTION || dbInUseBytes > dbBytes * DEFRAGMENT_FRACTION) return;
  log.info(await reclaimSpace(administration, addresses, quotaBytes), 'etcd space reclaimed');
}

/** A fencing comparison that makes every step fail once another gateway has taken the lock. */
export async function trimLockFence(root: KeyValueQuorum): Promise<Compare> {
  const [lock] = (await root.range({ key: LOCK_KEY }, { timeoutMs: TXN_TIMEOUT_MS })).values;
  if (!lock) throw new QuorumError('unavailable', 'the trim lock has expired');
  return { key: LOCK_KEY, createRevision: lock.createRevision };
}

/**
 * The upkeep of a running member: it records a new generation, preserves the events of older logs, looks for a newer
 * generation, and publishes a changed address.
 */

import { randomUUID } from 'node:crypto';
import type { ReplicatedEventLog } from '#consensus/replicated/replicated-event-log.ts';
import { CLUSTER_STREAM, type ClusterMemberState, clusterDecider } from '#domain/cluster/cluster.ts';
import type { ClusterFile } from '#node/cluster/membership/cluster-file.ts';
import { findNewerGeneration } from '#node/cluster/membership/generation/newer-generation.ts';
import {
  listDivergedLogs,
  preserveDivergence,
} from '#node/cluster/membership/generation/preserve-divergence.ts';
import { recordDivergence } from '#node/cluster/membership/generation/record-divergence.ts';
import { ownAddresses } from '#node/cluster/membership/own-addresses.ts';
import type { PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { pause } from '#node/platform/runtime/pause.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import type { LedgerIdentity } from '#node/storage/ledger/log/identity.ts';
import type { ClusterKeyRing } from '#node/storage/ledger/log/key-ring.ts';
import type { logAsLedger } from '#node/storage/ledger/log/log-as-ledger.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { MemberCluster } from './member-cluster.ts';
import { openLocalLog, waitForPosition } from './member-log.ts';

const QUORUM_POLL_MS = 200;

export interface RunningMember {
  readonly context: ProcessContext;
  readonly identity: LedgerIdentity;
  readonly ring: ClusterKeyRing;
  readonly client: PeerClient;
  readonly log: ReplicatedEventLog;
  readonly ledger: ReturnType<typeof logAsLedger>;
  readonly cluster: MemberCluster;
  /** Aborted when the member closes. */
  readonly signal: AbortSignal;
  /** The cluster file as it was last saved. */
  readonly file: () => ClusterFile;
  readonly save: (file: ClusterFile) => void;
  readonly reopen: () => void;
}

/** Looks for events that only an older log of this machine has. */
export async function checkOlderLogs(member: RunningMember): Promise<void> {
  const { context, identity, log, ledger, file, save, signal } = member;
  const { layout, log: logger } = context;
  if (!file().aside && (await listDivergedLogs(ledger, layout)).length === 0) return;
  // Events that have yet to arrive would otherwise count as missing from this log.
  while (!log.status().writable && !signal.aborted) await pause(QUORUM_POLL_MS, signal);
  if (signal.aborted) return;
  await waitForPosition(log, (await log.head('quorum')).position, logger, signal);
  if (signal.aborted) return;
  const openOld = (folder: string) => openLocalLog(folder, identity);
  const divergencePorts = { ledger, log, openOld, nowMs: Date.now };
  const { aside } = file();
  if (aside) {
    const events = await recordDivergence(divergencePorts, aside);
    if (events > 0)
      logger.warn({ events, folder: aside.folder }, 'events of an older generation were set aside');
    save({ ...file(), aside: null });
  }
  for (const diverged of await listDivergedLogs(ledger, layout))
    await preserveDivergence(divergencePorts, layout, diverged).catch((error: Error) =>
      logger.error({ ...diverged, error: error.message }, 'cannot read the events of an older generation'),
    );
}

export async function recordGeneration(member: RunningMember): Promise<void> {
  const { context, log, ledger, file, save, signal } = member;
  const { pending, recovering, generation, node: survivor } = file();
  if (!pending || !recovering) return;
  const { from, authorities, atMs: at } = pending;
  const { dead, actor, reason } = recovering;
  await waitForPosition(log, BigInt(from), context.log, signal);
  const command = { type: 'StartGeneration', generation, from, survivor, dead, authorities, at } as const;
  const meta = { requestId: `generation|${generation}`, actor, reason, atMs: at };
  const result = await execute(ledger, clusterDecider, CLUSTER_STREAM, command, meta);
  if (result.kind === 'refused') throw new Error(result.refusal);
  save({ ...file(), pending: null, recovering: null });
}

export async function checkForNewerGeneration(member: RunningMember): Promise<void> {
  const { log, cluster, client, file, signal, reopen } = member;
  if (log.status().writable) {
    await publishAddress(member);
    // The voter of a pair is a majority by itself, even after the standby has started a new generation without it.
    const { members } = await cluster.view();
    if (file().pending || members.every(({ alive, role }) => alive || role === 'witness')) return;
  }
  if ((await findNewerGeneration(client, file())) && !signal.aborted) reopen();
}

async function publishAddress({ context, ring, ledger, file }: RunningMember): Promise<void> {
  const { settings, log: logger } = context;
  const recorded = ring.gateways.members.find(({ node }) => node === file().node);
  try {
    if (await recordAddressChange(ledger, settings, recorded, Date.now()))
      logger.info({}, 'published a new address');
  } catch (error) {
    logger.warn({ error: (error as Error).message }, 'could not publish the new address of this gateway yet');
  }
}

/**
 * Records this gateway's peer address and site when its settings differ from the log. The etcd addresses stay
 * unchanged, because etcd's certificates and member list contain them (docs/operations/clustering.md, Move a gateway).
 *
 * `recorded` is the member as recorded in the log. Returns true if a change was recorded. Rejects with the log's
 * errors.
 */
async function recordAddressChange(
  ledger: Pick<LedgerPort, 'readStream' | 'append'>,
  settings: Settings,
  recorded: ClusterMemberState | undefined,
  nowMs: number,
): Promise<boolean> {
  const { site, peerAddress } = ownAddresses(settings);
  if (!recorded || (recorded.site === site && recorded.peerAddress === peerAddress)) return false;
  const { node, etcdClient, etcdPeer } = recorded;
  const reason = 'its settings name another address';
  const meta = { requestId: randomUUID(), actor: `node/${node}`, reason, atMs: nowMs };
  const addresses = { site, peerAddress, etcdClient, etcdPeer };
  const command = { type: 'ChangeAddresses', node, ...addresses, at: nowMs } as const;
  const result = await execute(ledger, clusterDecider, CLUSTER_STREAM, command, meta);
  return result.kind === 'done' && result.events.length > 0;
}

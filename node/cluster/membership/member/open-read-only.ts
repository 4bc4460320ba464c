/** Opens a read-only ledger for a member that must not append, because a new generation is being created or it was removed. */

import { type AppendResult, LogError, type LogStatus, type WriteBlocker } from '#consensus/event-log.ts';
import { LevelEventLog } from '#consensus/level-event-log.ts';
import type { LocalLog } from '#consensus/local-log.ts';
import { ClusterError } from '#node/cluster/administration/cluster-error.ts';
import { EMPTY_CLUSTER_DETAILS, type OpenedLedger } from '#node/cluster/administration/port.ts';
import type { ClusterFile, KnownMember } from '#node/cluster/membership/cluster-file.ts';
import type { Refusal } from '#node/cluster/membership/join-protocol.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import type { ClusterMember, ClusterPort, ClusterView } from '#node/storage/ledger/cluster-port.ts';
import type { LedgerIdentity } from '#node/storage/ledger/log/identity.ts';
import type { ClusterKeyRing } from '#node/storage/ledger/log/key-ring.ts';

export interface ReadOnlyLedger extends OpenedLedger {
  /** The underlying local log. */
  readonly local: LevelEventLog;
  /** Changes the reported reason. */
  setReason(reason: string): void;
}

export async function openReadOnly(
  { layout }: ProcessContext,
  identity: LedgerIdentity,
  file: ClusterFile,
  ring: ClusterKeyRing,
  { writeBlocker, reason: initialReason }: { readonly writeBlocker: WriteBlocker; readonly reason: string },
): Promise<ReadOnlyLedger> {
  const { clusterId, signer } = identity;
  const local = await LevelEventLog.open({ folder: layout.ledger, clusterId, signer, keys: ring.lookUpKey });
  const listeners = new Set<(view: ClusterView) => void>();
  let reason = initialReason;
  const view = (): ClusterView => ({
    mode: 'client',
    clusterId,
    generation: file.generation,
    self: file.node,
    quorum: false,
    reason,
    superseded: writeBlocker === 'fenced',
    members: file.members.map((member) => toClusterMember(member, file.node)),
    formerMembers: [],
    departure: ring.gateways.departure,
    spoolEpoch: 1,
    leaseUntilNs: 0n,
  });
  const rejectNoQuorum = async (): Promise<never> => {
    throw new ClusterError('no-quorum', reason);
  };
  const refuseNoQuorum = async (): Promise<Refusal> => ({
    kind: 'refused',
    refusal: 'no-quorum',
    detail: reason,
  });
  const cluster: ClusterPort = {
    view: async () => view(),
    follow(listener) {
      listeners.add(listener);
      listener(view());
      return { done: new Promise(() => {}), stop: () => void listeners.delete(listener) };
    },
    claimSpool: rejectNoQuorum,
    renewSpool: rejectNoQuorum,
    isLeader: async () => false,
  };
  const readOnly = createReadOnlyLog(local, writeBlocker, () => reason);
  return {
    local,
    log: readOnly,
    append: (batch) => readOnly.append(batch, { expect: 'any' }),
    cluster,
    administration: {
      formCluster: rejectNoQuorum,
      createToken: rejectNoQuorum,
      admit: refuseNoQuorum,
      checkAdmission: refuseNoQuorum,
      readmit: refuseNoQuorum,
      remove: rejectNoQuorum,
      recover: rejectNoQuorum,
      details: async () => ({ ...EMPTY_CLUSTER_DETAILS, progress: [reason], settling: reason }),
    },
    signers: () => ring.publicKeys(),
    setReason(next) {
      reason = next;
      for (const listener of listeners) listener(view());
    },
    close: () => local.close(),
  };
}

/** Without a quorum only the cluster file is known, so the remaining fields have their initial values. */
function toClusterMember({ node, name, role, site, peerAddress }: KnownMember, self: string): ClusterMember {
  return {
    node,
    name,
    role,
    site,
    peerAddress,
    alive: node === self,
    spoolEpoch: 1,
    spoolOwner: node,
    ackedPosition: null,
    twinHosts: [],
    version: '',
    maxLogFormat: 1,
  };
}

/**
 * A read-only view of the log, for a gateway that must not record anything now. It uses the local vault, and rejects
 * appends with the given reason.
 */
function createReadOnlyLog(log: LevelEventLog, writeBlocker: WriteBlocker, reason: () => string): LocalLog {
  return {
    append: (): Promise<AppendResult> => Promise.reject(new LogError('no-quorum', reason())),
    read: (from, to) => log.read(from, to),
    readChunks: (from, to) => log.readChunks(from, to),
    readStream: (stream) => log.readStream(stream),
    subscribe: (from, listener) => log.subscribe(from, listener),
    head: () => log.head(),
    snapshots: log.snapshots,
    vault: log.vault,
    checkpoints: log.checkpoints,
    notices: log.notices,
    signExport: (statement) => log.signExport(statement),
    copy: () => log.copy(),
    lastRedaction: () => log.lastRedaction(),
    purge: () => log.purge(),
    scrub: (options) => log.scrub(options),
    status: (): LogStatus => ({
      ...log.status(),
      mode: 'client',
      quorumHead: null,
      writable: false,
      reason: reason(),
      writeBlocker: log.status().writeBlocker ?? writeBlocker,
    }),
    close: () => log.close(),
  };
}

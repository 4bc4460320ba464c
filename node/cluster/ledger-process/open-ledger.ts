/**
 * Opens this gateway's log, either standalone or as a cluster member, depending on `cluster/cluster.json`. This is the
 * only place that chooses between the implementations.
 */

import { LevelEventLog } from '#consensus/level-event-log.ts';
import type { OpenedLedger } from '#node/cluster/administration/opened-ledger.ts';
import { readClusterFile } from '#node/cluster/membership/cluster-file.ts';
import { keysClient } from '#node/pki/keys/client.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { gatedAppend, refuseNewerLog } from '#node/storage/ledger/log/format-gate.ts';
import type { LedgerIdentity } from '#node/storage/ledger/log/identity.ts';
import { logAsLedger } from '#node/storage/ledger/log/log-as-ledger.ts';
import { singleAdministration, singleCluster } from './single-cluster.ts';

/** `reopen` is called when the cluster file has changed. */
export async function openLedger(
  context: ProcessContext,
  identity: LedgerIdentity,
  reopen: () => void,
): Promise<OpenedLedger> {
  const file = readClusterFile(context.layout);
  if (!file) return openSingle(context, identity, reopen);
  const { openMember } = await import('#node/cluster/membership/member/open-member.ts'); // Loaded lazily, so that a standalone gateway spends no memory on the etcd client.
  return openMember(context, identity, file, reopen);
}

async function openSingle(
  { settings, layout }: ProcessContext,
  identity: LedgerIdentity,
  reopen: () => void,
): Promise<OpenedLedger> {
  const { clusterId, node, signer, verifyKey } = identity;
  const log = await LevelEventLog.open({
    folder: layout.ledger,
    clusterId,
    signer,
    keys: (name) => (name === node ? verifyKey : null),
  });
  await refuseNewerLog(log).catch(async (error: Error) => {
    await log.close();
    throw error;
  });
  const keys = keysClient(layout);
  const cluster = singleCluster(settings, identity);
  const append = gatedAppend(log, () => cluster.view());
  const ports = { settings, layout, identity, ledger: logAsLedger(log, append), keys };
  return {
    log,
    append,
    cluster,
    administration: singleAdministration(ports, reopen),
    signers: () => ({}),
    async close() {
      keys.close();
      await log.close();
    },
  };
}

/**
 * Opens this gateway's log, either standalone or as a cluster member, depending on `cluster/cluster.json`. This is the
 * only place that chooses between the implementations.
 */

import { LevelEventLog } from '#consensus/level-event-log.ts';
import type { OpenedLedger } from '#node/cluster/administration/port.ts';
import { readClusterFile } from '#node/cluster/membership/cluster-file.ts';
import { discardFormation, endFormation } from '#node/cluster/membership/generation/formation.ts';
import { createKeysClient } from '#node/pki/keys/client.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { assertLogReadable, createGatedAppend } from '#node/storage/ledger/log/format-gate.ts';
import type { LedgerIdentity } from '#node/storage/ledger/log/identity.ts';
import { logAsLedger } from '#node/storage/ledger/log/log-as-ledger.ts';
import { createStandaloneAdministration, createStandaloneCluster } from './standalone-cluster.ts';

/** `reopen` is called when the cluster file has changed. */
export async function openLedger(
  context: ProcessContext,
  identity: LedgerIdentity,
  reopen: () => void,
): Promise<OpenedLedger> {
  const file = readClusterFile(context.layout);
  if (!file) return openStandalone(context, identity, reopen);
  await discardFormation(context.layout);
  // Loaded lazily, so that a standalone gateway spends no memory on the etcd client.
  const { openMember } = await import('#node/cluster/membership/member/open-member.ts');
  return openMember(context, identity, file, reopen);
}

async function openStandalone(
  context: ProcessContext,
  identity: LedgerIdentity,
  reopen: () => void,
): Promise<OpenedLedger> {
  const { settings, layout } = context;
  const { clusterId, node, signer, verifyKey } = identity;
  const log = await LevelEventLog.open({
    folder: layout.ledger,
    clusterId,
    signer,
    keys: (name) => (name === node ? verifyKey : null),
  });
  await assertLogReadable(log).catch(async (error: Error) => {
    await log.close();
    throw error;
  });
  if (await endFormation(layout, logAsLedger(log))) {
    await log.close();
    return openLedger(context, identity, reopen);
  }
  const keys = createKeysClient(layout);
  const cluster = createStandaloneCluster(settings, identity);
  const append = createGatedAppend(log, () => cluster.view());
  const ports = { settings, layout, identity, ledger: logAsLedger(log, append), keys };
  return {
    log,
    append,
    cluster,
    administration: createStandaloneAdministration(ports, reopen),
    signers: () => ({}),
    async close() {
      keys.close();
      await log.close();
    },
  };
}

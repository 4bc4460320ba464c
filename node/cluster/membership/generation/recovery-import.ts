/**
 * Imports what remains of a cluster that has lost its majority into the local log, before a new generation starts from
 * it: first the logs of reachable gateways, then any further events in the local etcd member. Failures are reported but
 * never stop the recovery.
 */
import type { LevelEventLog } from '#consensus/level-event-log.ts';
import { type ImportPorts, importFromQuorum, importRecords } from '#consensus/replicated/import-events.ts';
import type { ClusterFile } from '#node/cluster/membership/cluster-file.ts';
import { readScratchCopy, type ScratchPorts } from '#node/cluster/membership/etcd/scratch-etcd.ts';
import type { PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { ClusterKeyRing } from '#node/storage/ledger/log/key-ring.ts';
import { saveSpoolsFromQuorum } from './known-spools.ts';
import { fetchLogRecords } from './log-segments.ts';

export interface RecoveryImportPorts {
  readonly log: Log;
  readonly local: LevelEventLog;
  readonly signer: ImportPorts['signer'];
  /** Current up to the local head, and updated with each imported event. */
  readonly ring: ClusterKeyRing;
  readonly client: Pick<PeerClient, 'request'>;
  readonly file: Pick<ClusterFile, 'clusterId' | 'generation' | 'node'>;
}

/** Imports from these gateways in turn. Returns false if any of them failed. */
export async function importFromGateways(
  ports: RecoveryImportPorts,
  nodes: readonly string[],
): Promise<boolean> {
  let complete = true;
  for (const node of nodes) {
    try {
      const { position } = await ports.local.head();
      await importRecords(createImportPorts(ports), fetchLogRecords(ports.client, node, position + 1n));
    } catch (error) {
      const fields = { node, error: (error as Error).message };
      ports.log.warn(fields, 'cannot fetch the log of a gateway for the new generation');
      complete = false;
    }
  }
  return complete;
}

/**
 * `etcdDataFolder` is the local member's archived directory. Returns why it could not be read completely, or an
 * empty string.
 */
export async function importFromOldEtcd(
  ports: RecoveryImportPorts & ScratchPorts,
  etcdDataFolder: string,
): Promise<string> {
  const { local, layout, log } = ports;
  const before = await local.head();
  let problem = '';
  try {
    await readScratchCopy(ports, etcdDataFolder, async (quorum) => {
      await saveSpoolsFromQuorum(layout, quorum);
      await importFromQuorum(createImportPorts(ports), quorum);
    });
  } catch (error) {
    problem = (error as Error).message;
  }
  const { position } = await local.head();
  const fields = { events: Number(position - before.position), engine: etcdDataFolder };
  if (problem === '') log.info(fields, 'imported the events of the old etcd');
  else log.warn({ ...fields, problem }, 'the old etcd data could not be read completely');
  return problem;
}

function createImportPorts({ local, signer, ring, file }: RecoveryImportPorts): ImportPorts {
  const { clusterId, generation } = file;
  return {
    local,
    clusterId,
    generation,
    signer,
    keys: ring.lookUpKey,
    onStored: (events) => void ring.apply(events),
    changesKeys: ClusterKeyRing.changesKeys,
  };
}

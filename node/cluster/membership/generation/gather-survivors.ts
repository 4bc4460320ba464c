/**
 * What is left of a cluster whose majority is lost, brought into this gateway's own log before a new generation begins
 * from it: first the logs of the gateways that answer, then what the own member of the engine had taken and this log had
 * not yet. Nothing here stops a recovery: what cannot be had is told.
 */
import type { LevelEventLog } from '#consensus/level-event-log.ts';
import { type ImportPorts, importFromQuorum, importRecords } from '#consensus/replicated/import-events.ts';
import type { ClusterFile } from '#node/cluster/membership/cluster-file.ts';
import { readScratchCopy, type ScratchPorts } from '#node/cluster/membership/etcd/scratch-etcd.ts';
import type { PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { ClusterKeyRing } from '#node/storage/ledger/log/key-ring.ts';
import { keepSpoolsOf } from './known-spools.ts';
import { segmentsFrom } from './log-segments.ts';

export interface GatherPorts {
  readonly log: Log;
  readonly local: LevelEventLog;
  readonly signer: ImportPorts['signer'];
  /** Folded up to the own log's head; goes on with what is taken in. */
  readonly ring: ClusterKeyRing;
  readonly client: Pick<PeerClient, 'request'>;
  readonly file: Pick<ClusterFile, 'clusterId' | 'generation' | 'node'>;
}

/** From the logs of these gateways, one after the other. False when one of them could not be had. */
export async function gatherFromGateways(ports: GatherPorts, nodes: readonly string[]): Promise<boolean> {
  let complete = true;
  for (const node of nodes) {
    try {
      const { position } = await ports.local.head();
      await importRecords(takingIn(ports), segmentsFrom(ports.client, node, position + 1n));
    } catch (error) {
      const fields = { node, error: (error as Error).message };
      ports.log.warn(fields, 'its log cannot be had for the new generation');
      complete = false;
    }
  }
  return complete;
}

/** `engine`: the folder of the own member, set aside. Why not all of it could be had; empty when it could. */
export async function gatherFromEtcd(ports: GatherPorts & ScratchPorts, engine: string): Promise<string> {
  const { local, layout, log } = ports;
  const before = await local.head();
  let problem = '';
  try {
    await readScratchCopy(ports, engine, async (quorum) => {
      await keepSpoolsOf(layout, quorum);
      await importFromQuorum(takingIn(ports), quorum);
    });
  } catch (error) {
    problem = (error as Error).message;
  }
  const { position } = await local.head();
  const fields = { events: Number(position - before.position), engine };
  if (problem === '') log.info(fields, 'the old engine was read, its events are in the log');
  else log.warn({ ...fields, problem }, 'the old engine could not be read to its end');
  return problem;
}

function takingIn({ local, signer, ring, file }: GatherPorts): ImportPorts {
  const { clusterId, generation } = file;
  return {
    ...{ local, clusterId, generation, signer, keys: ring.ring },
    onStored: (events) => void ring.note(events),
    changesKeys: ClusterKeyRing.changesKeys,
  };
}

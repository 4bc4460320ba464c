/**
 * Checks whether an older log that was set aside on this machine holds events missing from the current one. A
 * `DivergenceFound` event records their existence, and its reason says where they are.
 */

import type { Position, StoredEvent } from '#consensus/event-log.ts';
import type { LevelEventLog } from '#consensus/level-event-log.ts';
import { CLUSTER_STREAM, clusterDecider } from '#domain/cluster/cluster.ts';
import type { ClusterFile } from '#node/cluster/membership/cluster-file.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

type LogReader = { read(from: Position, to?: Position): AsyncIterable<StoredEvent> };

const KEPT_IN = 'kept in ';

/** The folder that the reason of a `DivergenceFound` event names, or an empty string. */
export const parseKeptFolder = (reason: string): string =>
  reason.startsWith(KEPT_IN) ? reason.slice(KEPT_IN.length) : '';

export interface DivergencePorts {
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
  readonly log: LogReader;
  openOld(folder: string): Promise<LevelEventLog>;
  readonly nowMs: () => number;
}

/** Returns the number of diverged events. Rejects if the divergence could not be recorded. */
export async function recordDivergence(
  ports: DivergencePorts,
  { folder, node, generation }: NonNullable<ClusterFile['aside']>,
): Promise<number> {
  const oldLog = await ports.openOld(folder);
  try {
    const last = (await oldLog.head()).position;
    const common = await findLastCommonPosition(oldLog, ports.log, last);
    const eventCount = Number(last - common);
    if (eventCount === 0) return 0;
    const at = ports.nowMs();
    const from = String(common + 1n);
    const command = { type: 'RecordDivergence', node, generation, from, events: eventCount, at } as const;
    const requestId = `divergence|${node}|${generation}|${from}|${eventCount}`;
    const meta = { requestId, actor: `node/${node}`, reason: KEPT_IN + folder, atMs: at };
    await execute(ports.ledger, clusterDecider, CLUSTER_STREAM, command, meta);
    return eventCount;
  } finally {
    await oldLog.close();
  }
}

/** Binary search. Both logs are hash chains, so they agree up to some position and nowhere after it. */
export async function findLastCommonPosition(
  oldLog: LogReader,
  current: LogReader,
  last: Position,
): Promise<Position> {
  let lastEqual = 0n;
  let firstDifferent = last + 1n;
  while (firstDifferent - lastEqual > 1n) {
    const middle = (lastEqual + firstDifferent) / 2n;
    const [a, b] = await Promise.all([hashAt(oldLog, middle), hashAt(current, middle)]);
    if (a !== null && b !== null && Buffer.compare(a, b) === 0) lastEqual = middle;
    else firstDifferent = middle;
  }
  return lastEqual;
}

async function hashAt(log: LogReader, position: Position): Promise<Uint8Array | null> {
  for await (const event of log.read(position, position)) return event.hash;
  return null;
}

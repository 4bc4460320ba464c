/**
 * Replaces a diverged log that was set aside on this machine by a file of its diverged events, from which an operator can
 * merge them. The rest of that log duplicates the current one, and no erasure would reach it.
 */
import { existsSync, renameSync, rmSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { StoredEvent } from '#consensus/event-log.ts';
import type { LevelEventLog } from '#consensus/level-event-log.ts';
import { LOCAL_ERASURE_PREFIX } from '#consensus/replicated/vault-entry.ts';
import { CLUSTER_STREAM, clusterDecider } from '#domain/cluster/cluster.ts';
import type { ClusterEvent } from '#domain/cluster/cluster-messages.ts';
import { divergenceId } from '#domain/cluster/divergence.ts';
import { parseCanonicalJson } from '#domain/kernel/canonical-json.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import { type ErasureEvent, erasureDecider, erasureStream } from '#domain/users/erasure/erasure.ts';
import { derivePseudonym, isPseudonym, type Pseudonym } from '#domain/users/erasure/pseudonym.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { syncFolder } from '#node/platform/files/atomic/sync-folder.ts';
import {
  DATA_KEY_PREFIX,
  type DivergedEvent,
  type DivergedEvents,
  hasDivergedEvents,
  listDataKeyNames,
  writeDivergedEvents,
} from '#node/storage/ledger/diverged-events.ts';
import { type DivergencePorts, findLastCommonPosition, parseKeptFolder } from './record-divergence.ts';

const DATABASE = 'log';
const DELETED_DATABASE = 'log.deleted';
const KEY_STREAM = /^(?:key|certificate|openpgp)\//;

export interface DivergedLog {
  readonly id: string;
  readonly folder: string;
}

/** The logs of recorded divergences that are still in this data directory, including those that earlier releases kept. */
export async function listDivergedLogs(
  ledger: DivergencePorts['ledger'],
  { root, diverged }: Layout,
): Promise<DivergedLog[]> {
  return (await ledger.readStream(CLUSTER_STREAM)).flatMap((stored) => {
    const event = decodeEvent<ClusterEvent>(clusterDecider, stored);
    if (event.type !== 'DivergenceFound') return [];
    // The data directory may have been moved since.
    const recorded = parseKeptFolder(stored.reason);
    const parent = basename(dirname(recorded));
    const folder = join(root, parent, basename(recorded));
    const isSetAside = parent === basename(diverged) || parent.startsWith('before-join-');
    const isHere = isSetAside && [DATABASE, DELETED_DATABASE].some((name) => existsSync(join(folder, name)));
    return isHere ? [{ id: divergenceId(event), folder }] : [];
  });
}

/** Can be repeated after a crash. The current log must have caught up with the cluster. */
export async function preserveDivergence(
  ports: DivergencePorts,
  layout: Layout,
  { id, folder }: DivergedLog,
): Promise<void> {
  if (existsSync(join(folder, DATABASE))) {
    if (!hasDivergedEvents(layout, id)) {
      const parent = basename(dirname(folder));
      const formerDirectory = parent === basename(layout.diverged) ? null : parent;
      writeDivergedEvents(layout, id, { ...(await extractEvents(ports, folder)), formerDirectory });
    }
    // Renamed first, so that a partly deleted database is never opened.
    renameSync(join(folder, DATABASE), join(folder, DELETED_DATABASE));
    syncFolder(folder);
  }
  // The join has copied the offline journal.
  for (const name of ['head', 'open', 'snapshots', basename(layout.offlineJournal), DELETED_DATABASE])
    rmSync(join(folder, name), { recursive: true, force: true });
  if (dirname(folder) === layout.diverged) rmSync(folder, { recursive: true });
}

async function extractEvents(
  ports: DivergencePorts,
  folder: string,
): Promise<Omit<DivergedEvents, 'formerDirectory'>> {
  const oldLog = await ports.openOld(folder);
  try {
    const last = (await oldLog.head()).position;
    const base = await findLastCommonPosition(oldLog, ports.log, last);
    const events: DivergedEvent[] = [];
    for await (const event of oldLog.read(base + 1n))
      events.push({ ...event, owners: await readOwners(oldLog, event.stream), isErased: false });
    if (oldLog.status().damagedAt !== null || base + BigInt(events.length) !== last)
      throw new Error(`the log in ${folder} is damaged`);
    const neededDataKeys = listDataKeyNames(events);
    const vault: Record<string, string> = {};
    for (const name of await oldLog.vault.names('')) {
      if (name.startsWith(LOCAL_ERASURE_PREFIX)) continue;
      if (name.startsWith(DATA_KEY_PREFIX) && !neededDataKeys.has(name)) continue;
      const value = await oldLog.vault.get(name);
      if (value) vault[name] = Buffer.from(value).toString('base64url');
    }
    return { base, events, erasures: listErasures(events), vault };
  } finally {
    await oldLog.close();
  }
}

async function readOwners(log: LevelEventLog, stream: string): Promise<readonly string[]> {
  if (!KEY_STREAM.test(stream)) return [];
  for await (const { payload } of log.readStream(stream)) {
    const { owner, addresses = [] } = parseCanonicalJson(payload) as {
      owner?: { address?: string };
      addresses?: string[];
    };
    return owner?.address === undefined ? addresses : [owner.address];
  }
  return [];
}

/** An erasure that began before the logs diverged is in the current log too, which finishes it. */
function listErasures(events: readonly StoredEvent[]): Pseudonym[] {
  const erasureEvents = events.filter(({ stream }) => stream.startsWith(erasureStream('')));
  return [...Map.groupBy(erasureEvents, ({ stream }) => stream).values()].flatMap((stored) => {
    const decoded = stored.map((event) => decodeEvent<ErasureEvent>(erasureDecider, event));
    const chosen = decoded.filter((event) => event.type === 'PseudonymChosen');
    if (chosen.length > 0)
      return chosen.map(({ pseudonym, salt, digests }) => ({ pseudonym, salt, digests }));
    const begun = decoded.find((event) => event.type === 'ErasureBegun');
    // Release 0.2.0 chose no pseudonym.
    return begun && !isPseudonym(begun.address) ? [derivePseudonym(begun.address, stored[0]!.id)] : [];
  });
}

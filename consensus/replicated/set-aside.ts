/**
 * Handles a gateway that returns with events missing from the cluster's new generation. They are saved to a file and
 * the log is rewound to the fork point, so that the gateway can follow the new history.
 *
 *   <ledger>/diverged/<generation>-<first>-<last>.events     u32 length | event record, repeated
 *
 * `<generation>` is the new one. The log must be closed. If interrupted, the procedure is simply run again.
 */
import { mkdir, open, readdir, readFile, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { NO_HASH } from '../event-codec.ts';
import { type Head, LogError, type Position, type StoredEvent } from '../event-log.ts';
import { syncFolder } from '../head-file.ts';
import { verifiedPieces } from '../level-read.ts';
import { LevelStore, type StoreOptions } from '../level-store.ts';
import type { PeerLog } from '../peer-log.ts';
import { decodeRecordList, encodeRecordList } from '../record-list.ts';
import { finishRebuild, rebuildLog } from './rebuild-log.ts';
import { followingEvent } from './replica-store.ts';

const FOLDER = 'diverged';
const NAME = /^(\d+)-(\d+)-(\d+)\.events$/;
const NONE: PeerLog = { segments: async function* nothing() {} };

/** The local events `first` to `last`, which `generation` does not contain. */
export interface Divergence {
  readonly generation: number;
  readonly first: Position;
  readonly last: Position;
}

/**
 * Sets aside the local events after the fork point. Returns null if the local log is a prefix of the peers' log.
 * `peers` are gateways of the new generation. Throws `log-damaged` if the local log needs repair first, or has no event
 * in common with theirs (it belongs to another cluster, or no peer responded).
 */
export async function setDivergedAside(
  options: StoreOptions,
  peers: PeerLog,
  generation: number,
): Promise<Divergence | null> {
  await finishRebuild(options.folder);
  const store = await LevelStore.open(options);
  try {
    if (store.damage) throw new LogError('log-damaged', store.damage.reason, store.damage.position);
    const { position: last } = store.state;
    const fork = await forkOf(store, peers);
    if (fork.position === 0n)
      throw new LogError('log-damaged', 'the other gateways share no event with this one');
    if (fork.position === last) return null;
    const divergence = { generation, first: fork.position + 1n, last };
    await saveDiverged(store, options.folder, divergence);
    await rebuildLog({ store: options, local: store.db, source: NONE, goal: fork });
    await store.close();
    await finishRebuild(options.folder);
    return divergence;
  } finally {
    if (store.isOpen) await store.close();
  }
}

/** Lists the divergences set aside on this gateway, ordered by generation. */
export async function divergences(folder: string): Promise<Divergence[]> {
  const found = (await namesIn(join(folder, FOLDER)))
    .map((name) => NAME.exec(name))
    .filter((match) => match !== null);
  return found
    .map(([, generation, first, last]) => ({
      generation: Number(generation),
      first: BigInt(first!),
      last: BigInt(last!),
    }))
    .sort((a, b) => a.generation - b.generation);
}

/** The events that were set aside, in order; unverified. */
export async function divergedEvents(folder: string, divergence: Divergence): Promise<StoredEvent[]> {
  return decodeRecordList(await readFile(pathOf(folder, divergence)));
}

/** Binary search for the last shared event. Peers that have an event also have all earlier ones. */
async function forkOf(store: LevelStore, peers: PeerLog): Promise<Head> {
  let same: Head = { position: 0n, hash: NO_HASH, generation: 1 };
  let low = 0n;
  let high = store.state.position;
  while (low < high) {
    const middle = (low + high + 1n) / 2n;
    const own = await store.eventAt(middle);
    if (await hasEvent(peers, own)) {
      low = middle;
      same = own;
    } else high = middle - 1n;
  }
  return same;
}

async function hasEvent(peers: PeerLog, own: StoredEvent): Promise<boolean> {
  for await (const record of peers.segments(own.position)) {
    const theirs = followingEvent(Buffer.from(record), own.position, own.prev);
    return theirs !== null && Buffer.compare(theirs.event.hash, own.hash) === 0;
  }
  return false;
}

/** Writes the diverged events durably before anything is removed from the log. */
async function saveDiverged(store: LevelStore, folder: string, divergence: Divergence): Promise<void> {
  // The log's own directory keeps others out, and its ACL can admit a backup user.
  await mkdir(join(folder, FOLDER), { recursive: true, mode: 0o750 });
  const path = pathOf(folder, divergence);
  const file = await open(`${path}.new`, 'w', 0o640);
  try {
    for await (const events of verifiedPieces(store, divergence.first, divergence.last)) {
      await file.writeFile(encodeRecordList(events));
    }
    await file.sync();
  } finally {
    await file.close();
  }
  await rename(`${path}.new`, path);
  await syncFolder(join(folder, FOLDER));
  await syncFolder(folder);
}

function pathOf(folder: string, { generation, first, last }: Divergence): string {
  return join(folder, FOLDER, `${generation}-${first}-${last}.events`);
}

async function namesIn(folder: string): Promise<string[]> {
  try {
    return await readdir(folder);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  }
}

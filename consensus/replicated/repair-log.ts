/**
 * Repairs a damaged local log, at startup or while running: determines the target head, fetches the missing events and
 * swaps in the rebuilt log. If no source is reachable the log is left as it is: its intact part is served and `status`
 * reports the damage. The quorum is the etcd cluster that orders the log.
 */
import { join } from 'node:path';
import { isRedactedRecord } from '../event-codec.ts';
import { type Head, LogError, type Position } from '../event-log.ts';
import { readHeadFile } from '../head-file.ts';
import { type KeyValueQuorum, QuorumError } from '../key-value-quorum.ts';
import type { LevelDatabase } from '../level-database.ts';
import { eventKey, HEAD_KEY } from '../level-keys.ts';
import { LevelStore, type StoreOptions } from '../level-store.ts';
import { findTablesProblem } from '../leveldb/check-tables.ts';
import { decodeState } from '../log-state.ts';
import type { PeerLog } from '../peer-log.ts';
import { QuorumEvents } from './quorum-events.ts';
import type { QuorumView } from './quorum-view.ts';
import { finishRebuild, rebuildLog } from './rebuild-log.ts';

export interface RepairPorts {
  readonly store: StoreOptions;
  readonly quorum: KeyValueQuorum;
  readonly peers: PeerLog;
  readonly view: QuorumView;
  readonly timeoutMs: number;
}

/** Opens the store, rebuilding it if it is damaged and that is possible. Throws `log-damaged` if it cannot be opened at all. */
export async function openRepaired(ports: RepairPorts): Promise<LevelStore> {
  await finishRebuild(ports.store.folder);
  let store: LevelStore | null = null;
  let problem: string;
  try {
    store = await LevelStore.open(ports.store);
    if (!store.damage || store.damage.foreign) return store;
    problem = store.damage.reason;
  } catch (error) {
    if (!(error instanceof LogError)) throw error;
    problem = error.message;
  }
  const fetched = await tryRebuild(ports, store);
  if (fetched === null) return store ?? (await LevelStore.open(ports.store));
  await store?.close();
  await finishRebuild(ports.store.folder);
  const repaired = await LevelStore.open(ports.store);
  repaired.notices.push(repairNotice(problem, fetched));
  return repaired;
}

/** Rebuilds the damaged log of a running gateway. Returns a description of the repair, or an empty string if none was possible. */
export async function repairLog(store: LevelStore, ports: RepairPorts): Promise<string> {
  const { damage } = store;
  if (!damage || damage.foreign) return '';
  const fetched = await tryRebuild(ports, store);
  if (fetched === null) return '';
  await store.replaceFiles(() => finishRebuild(ports.store.folder));
  const notice = repairNotice(damage.reason, fetched);
  store.notices.push(notice);
  return notice;
}

function repairNotice(problem: string, fetched: number): string {
  return `${problem}; the log was rebuilt, ${fetched} events came from other gateways`;
}

/** Returns the number of events fetched from elsewhere, or null if the rebuild failed. */
async function tryRebuild(ports: RepairPorts, damaged: LevelStore | null): Promise<number | null> {
  const db = damaged?.db ?? null;
  try {
    // Some corrupt bytes make LevelDB abort the process, so it must not read tables with bad checksums.
    const isReadable = db !== null && (await findTablesProblem(join(ports.store.folder, 'log'))) === '';
    const local = isReadable ? db : null;
    const target = await findKnownHead(ports, local);
    const position = damaged?.damage?.position ?? null;
    const record =
      position === null ? undefined : await local?.get(eventKey(position)).catch(() => undefined);
    // A redacted record can look intact although its redaction is not confirmed.
    const untrustedPosition = record && isRedactedRecord(record) ? position : null;
    const source = remoteSource(ports);
    return target && (await rebuildLog({ store: ports.store, local, source, target, untrustedPosition }));
  } catch (error) {
    if (error instanceof LogError || error instanceof QuorumError) return null;
    throw error;
  }
}

/** The latest head known to have been durable on this gateway, or else the quorum's head. */
async function findKnownHead(
  { store, view }: RepairPorts,
  local: LevelDatabase | null,
): Promise<Head | null> {
  const headFileState = (await readHeadFile(join(store.folder, 'head')))?.state ?? null;
  const stored = await local?.get(HEAD_KEY).catch(() => undefined);
  const levelDbState = stored ? decodeState(stored) : null;
  const known = [headFileState, levelDbState]
    .filter((state) => state !== null)
    .sort((a, b) => Number(b.writes - a.writes));
  if (known[0]) return known[0];
  await view.refresh();
  return view.head;
}

/** Reads events from the quorum, and from other gateways for those below its floor. */
function remoteSource({ quorum, peers, view, timeoutMs }: RepairPorts): PeerLog {
  const events = new QuorumEvents(quorum, view, timeoutMs);
  return {
    async *segments(from: Position) {
      let next = from;
      try {
        await view.refresh();
        while (view.floor && next > view.floor.position) {
          const found = await events.fetch(next);
          for (const { entry } of found) {
            const record = await events.loadRecord(entry);
            if (!record) return;
            yield record;
            next += 1n;
          }
          if (found.length === 0) break;
        }
      } catch (error) {
        if (!(error instanceof QuorumError)) throw error;
      }
      yield* segmentsOrNone(peers, next);
    },
  };
}

/** Treats an unreachable gateway as having no events. */
async function* segmentsOrNone(peers: PeerLog, from: Position): AsyncGenerator<Uint8Array> {
  try {
    yield* peers.segments(from);
  } catch {
    // The cause does not matter. The caller checks how far it got.
  }
}

/**
 * Checks made when the log is opened: it must contain what the head file says, and the data that was only in LevelDB's
 * write-ahead logs must be intact. The scrub covers the rest.
 *
 * The head file is written after LevelDB, so a log that is one write ahead is the normal result of a crash between the
 * two. A log that is behind has lost acknowledged data.
 */
import { decodeVerifiedEvent, NO_HASH } from './event-codec.ts';
import { LogError, type Position } from './event-log.ts';
import type { HeadFileContent } from './head-file.ts';
import { type LevelDatabase, UNFLUSHED_BYTES } from './level-database.ts';
import { eventKey, HEAD_KEY, parseEventKey, sideRange } from './level-keys.ts';
import { decodeState, EMPTY_STATE, type LogState, xorDigest } from './log-state.ts';
import { decodeSideEntry, storedChecksum } from './side-entry.ts';

export interface Damage {
  /** The first missing or damaged event; null if the damage is not in an event. */
  readonly position: Position | null;
  readonly reason: string;
  /** The files are intact but belong to another cluster, and must not be modified. */
  readonly foreign?: true;
}

export interface OpenCheck {
  readonly state: LogState;
  readonly damage: Damage | null;
  /** Problems that need no intervention, for operators. */
  readonly notices: readonly string[];
  /** The head file must be rewritten from `state`. */
  readonly rewriteHeadFile: boolean;
}

const ENTRIES_PER_READ = 500;

/** `allowedLag` is the number of writes that the head file may be behind after a crash. */
export async function checkAtOpen(
  db: LevelDatabase,
  headFile: HeadFileContent | null,
  allowedLag: bigint,
): Promise<OpenCheck> {
  const stored = await db.get(HEAD_KEY);
  const state = stored === undefined ? EMPTY_STATE : decodeState(stored);
  const last = await lastPosition(db);
  if (state === null) {
    const reason = 'the head record in LevelDB is damaged';
    return {
      state: headFile?.state ?? { ...EMPTY_STATE, position: last },
      damage: { position: null, reason },
      notices: [],
      rewriteHeadFile: false,
    };
  }
  const comparison = compareWithHeadFile(state, last, headFile, allowedLag);
  const damage =
    comparison.damage ?? (await checkFirstAndRecentEvents(db, state, last)) ?? (await checkVault(db, state));
  return { ...comparison, state, damage };
}

function compareWithHeadFile(
  state: LogState,
  last: Position,
  headFile: HeadFileContent | null,
  allowedLag: bigint,
): Omit<OpenCheck, 'state'> {
  const damagedResult = (position: Position | null, reason: string): Omit<OpenCheck, 'state'> => ({
    damage: { position, reason },
    notices: headFile?.problem ? [headFile.problem] : [],
    rewriteHeadFile: false,
  });
  if (headFile === null) {
    if (state.writes > 0n || last > 0n) return damagedResult(null, 'the head file is missing');
    return { damage: null, notices: [], rewriteHeadFile: true };
  }
  const headFileState = headFile.state;
  if (headFileState === null) return damagedResult(null, `the head file is unreadable: ${headFile.problem}`);
  if (headFileState.writes > state.writes) {
    const { position, reason } = describeLostWrites(state, headFileState);
    return damagedResult(position, reason);
  }
  if (headFileState.writes === state.writes && Buffer.compare(headFileState.hash, state.hash) !== 0) {
    return damagedResult(state.position, `the head file holds another hash of event ${state.position}`);
  }
  // A file that has lost its newest slot is one more write behind.
  const behind = state.writes - headFileState.writes;
  const notices = headFile.problem ? [`${headFile.problem}; it was rewritten from the log`] : [];
  const lagLimit = headFile.problem ? allowedLag + 1n : allowedLag;
  if (behind > lagLimit)
    notices.push(`the head file is ${behind} writes older than the log: was it restored?`);
  return { damage: null, notices, rewriteHeadFile: behind > 0n || headFile.problem !== '' };
}

/** For a log that is behind its head file. */
function describeLostWrites(log: LogState, headFile: LogState): Damage {
  if (headFile.position <= log.position) {
    const lostWrites = headFile.writes - log.writes;
    return {
      position: null,
      reason: `the last ${lostWrites} changes to the vault or checkpoints are missing`,
    };
  }
  const position = log.position + 1n;
  const missing = `events ${position} to ${headFile.position} are missing`;
  return {
    position,
    reason: `${missing}: the head file says ${headFile.position}, the log ends at ${log.position}`,
  };
}

async function lastPosition(db: LevelDatabase): Promise<Position> {
  const last = await db.lastEntry({ gte: eventKey(0n), lte: eventKey(2n ** 64n - 1n) });
  return last ? parseEventKey(last[0]) : 0n;
}

/** Checks the first event, then walks back from the last over everything that a write-ahead log could have lost. */
async function checkFirstAndRecentEvents(
  db: LevelDatabase,
  state: LogState,
  last: Position,
): Promise<Damage | null> {
  if (last !== state.position) {
    const reason = `the head record says ${state.position}, the last event is ${last}`;
    return { position: (last < state.position ? last : state.position) + 1n, reason };
  }
  if (last === 0n) return null;
  const [first] = await db.values({ gte: eventKey(0n), lte: eventKey(last) }, 1);
  try {
    decodeVerifiedEvent(first!, 1n, NO_HASH);
  } catch (error) {
    return toDamage(error);
  }
  return checkRecentEvents(db, state);
}

/** The walk continues past a damaged event, because an earlier one may be damaged too. */
async function checkRecentEvents(db: LevelDatabase, state: LogState): Promise<Damage | null> {
  let expected = state.position;
  let hash: Uint8Array | null = state.hash; // Null if the following event is missing or damaged.
  let bytes = 0;
  let damage: Damage | null = null;
  while (expected > 0n && bytes < UNFLUSHED_BYTES) {
    let entries: [Buffer, Buffer][];
    try {
      entries = await db.entries({ gte: eventKey(1n), lte: eventKey(expected) }, ENTRIES_PER_READ, {
        reverse: true,
      });
    } catch (error) {
      if (damage) return damage; // A log that is known to be damaged still opens.
      throw error;
    }
    if (entries.length === 0) return { position: 1n, reason: `events 1 to ${expected} are missing` };
    for (const [key, record] of entries) {
      const position = parseEventKey(key);
      if (position !== expected) {
        damage = { position: position + 1n, reason: `events ${position + 1n} to ${expected} are missing` };
        hash = null;
      }
      try {
        const event = decodeVerifiedEvent(record, position, null);
        if (hash && Buffer.compare(event.hash, hash) !== 0) damage = brokenLinkAfter(position, state);
        hash = event.prev;
      } catch (error) {
        damage = toDamage(error);
        hash = null;
      }
      bytes += key.length + record.length;
      expected = position - 1n;
    }
  }
  return damage;
}

function brokenLinkAfter(position: Position, head: LogState): Damage {
  if (position === head.position) return { position, reason: 'the last event does not match the head' };
  return { position: position + 1n, reason: `event ${position + 1n} does not follow the event before it` };
}

/** Checks the whole vault: a lost data key loses a subject's data, and a resurrected one undoes an erasure. */
async function checkVault(db: LevelDatabase, state: LogState): Promise<Damage | null> {
  let digest: Uint8Array = EMPTY_STATE.vault;
  try {
    for await (const chunk of db.scan(sideRange('vault'), ENTRIES_PER_READ)) {
      for (const [key, stored] of chunk) {
        decodeSideEntry(key, stored);
        digest = xorDigest(digest, storedChecksum(stored));
      }
    }
  } catch (error) {
    return toDamage(error);
  }
  if (Buffer.compare(digest, state.vault) === 0) return null;
  return { position: null, reason: 'the vault does not hold what was written to it' };
}

/** Converts a `log-damaged` error to a value and rethrows anything else. */
export function toDamage(error: unknown): Damage {
  if (!(error instanceof LogError) || error.code !== 'log-damaged') throw error;
  return { position: error.actual, reason: error.message };
}

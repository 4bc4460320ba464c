/**
 * The scrub reads the whole log from disk and verifies everything that a normal read takes on trust: LevelDB's table
 * checksums, every chain link, signature and redaction, both indexes, the vault, the checkpoints and the head file's slots.
 *
 * It reports the first damaged position, and pauses between chunks so that it uses only a fraction of a core.
 */

import { join } from 'node:path';
import { damagedEventError } from './event-codec.ts';
import { LogError, type Position, type StoredEvent } from './event-log.ts';
import { idKey, parseCheckpointKey, readPosition, sideRange, streamKey } from './level-keys.ts';
import { readVerifiedChunks } from './level-read.ts';
import type { LevelStore } from './level-store.ts';
import { findTablesProblem } from './leveldb/check-tables.ts';
import { EMPTY_STATE, xorDigest } from './log-state.ts';
import { type Damage, toDamage } from './open-check.ts';
import { RedactionCheck } from './redaction-check.ts';
import { decodeSideEntry, type SideSpace, storedChecksum } from './side-entry.ts';
import { decodeSignedHead, verifySignedHead } from './signed-head.ts';
import { type KeyRing, verifySignature } from './signing.ts';

const SIDE_ENTRIES = 500;
/** Signatures verified in parallel. More would make mail wait for the thread pool. */
const PARALLEL_SIGNATURES = 16;

export interface ScrubOptions {
  readonly folder: string;
  readonly keys: KeyRing;
  /** The last position known to exist, which is beyond the local head while catching up. Null if unknown. */
  readonly knownHead: () => Position | null;
  /** Awaited after each chunk, with the time that the chunk took. */
  readonly throttle: (elapsedMs: number) => Promise<void>;
}

export interface ScrubReport {
  /** The head when the scrub began. Unless there is damage, all events up to it were verified. */
  readonly checkedTo: Position;
  readonly damage: Damage | null;
  /** The problem with the head file, if it had to be rewritten; otherwise empty. */
  readonly repaired: string;
}

export async function scrubStore(store: LevelStore, options: ScrubOptions): Promise<ScrubReport> {
  const checkedTo = store.state.position;
  try {
    await scrubTables(store, options);
    await scrubEvents(store, checkedTo, options);
    await scrubSideEntries(store, 'vault', options);
    await scrubSideEntries(store, 'checkpoints', options);
    return { checkedTo, damage: null, repaired: await store.repairHeadFile() };
  } catch (error) {
    const damage = toDamage(error);
    store.reportDamage(damage);
    return { checkedTo, damage, repaired: '' };
  }
}

async function scrubTables(store: LevelStore, options: ScrubOptions): Promise<void> {
  const rewrites = await store.exclusive(async () => store.rewrites);
  const problem = await findTablesProblem(join(options.folder, 'log'), options.throttle);
  if (problem && store.rewrites !== rewrites) return scrubTables(store, options); // The files may have been replaced.
  if (problem) throw new LogError('log-damaged', problem);
}

async function scrubEvents(store: LevelStore, to: Position, options: ScrubOptions): Promise<void> {
  const redactions = new RedactionCheck('whole-log');
  let startedMs = performance.now();
  for await (const chunk of readVerifiedChunks(store, 1n, to)) {
    for (let offset = 0; offset < chunk.length; offset += PARALLEL_SIGNATURES) {
      const events = chunk.slice(offset, offset + PARALLEL_SIGNATURES);
      const valid = await Promise.all(events.map((event) => verifySignature(event, options.keys)));
      const forged = events[valid.indexOf(false)];
      if (forged) throw damagedEventError(forged.position, `is not signed by ${forged.node}`);
      for (const event of events) {
        const invalidRedaction = redactions.check(event);
        if (invalidRedaction) throw damagedEventError(invalidRedaction.position, invalidRedaction.problem);
      }
      await scrubIndexes(store, events);
      await options.throttle(performance.now() - startedMs);
      startedMs = performance.now();
    }
  }
  // Redactions that were recorded after the scrub began are checked by the next one.
  const head = await store.exclusive(async () => options.knownHead());
  const invalidRedaction = redactions.findUnconfirmed((redactedBy) => head !== null && redactedBy > head);
  if (invalidRedaction) throw damagedEventError(invalidRedaction.position, invalidRedaction.problem);
}

/** Every event must be found by stream and by id, using point lookups as the log itself does. */
async function scrubIndexes(store: LevelStore, events: readonly StoredEvent[]): Promise<void> {
  const byStream = await store.db.getMany(events.map((event) => streamKey(event.stream, event.version)));
  const byId = await store.db.getMany(events.map((event) => idKey(event.id)));
  for (const [i, { position, redacted }] of events.entries()) {
    if ([byStream[i], byId[i]].every((found) => found && readPosition(found) === position)) continue;
    const current = await store.eventAt(position);
    if (current.redacted === redacted) throw damagedEventError(position, 'is not found by the indexes');
    await scrubIndexes(store, [current]); // It was redacted after it had been read.
  }
}

async function scrubSideEntries(store: LevelStore, space: SideSpace, options: ScrubOptions): Promise<void> {
  // Read the entries and their digest together, between two writes.
  const { chunks, expected } = await store.exclusive(async () => {
    const chunks: [Buffer, Buffer][][] = [];
    for await (const chunk of store.db.scan(sideRange(space), SIDE_ENTRIES)) chunks.push(chunk);
    return { chunks, expected: store.state[space] };
  });
  let digest: Uint8Array = EMPTY_STATE[space];
  for (const chunk of chunks) {
    const startedMs = performance.now();
    for (const [key, stored] of chunk) {
      const value = decodeSideEntry(key, stored);
      digest = xorDigest(digest, storedChecksum(stored));
      if (space === 'checkpoints') await checkCheckpoint(store, parseCheckpointKey(key), value, options.keys);
    }
    await options.throttle(performance.now() - startedMs);
  }
  if (Buffer.compare(digest, expected) !== 0) {
    throw new LogError('log-damaged', `the contents of the ${space} do not match what was written`);
  }
}

async function checkCheckpoint(
  store: LevelStore,
  position: Position,
  value: Uint8Array,
  keys: KeyRing,
): Promise<void> {
  const checkpoint = decodeSignedHead(value);
  const valid = checkpoint?.position === position && verifySignedHead(checkpoint, keys);
  if (!valid) throw damagedEventError(position, 'has a checkpoint that is not signed');
  const event = await store.eventAt(position);
  if (Buffer.compare(event.hash, checkpoint.hash) !== 0)
    throw damagedEventError(position, 'does not match its checkpoint');
}

/**
 * Trims the log in the quorum. Events are deleted from it, never from the gateways, once every active gateway has
 * stored them and a majority has signed a checkpoint covering them. A lock ensures that one gateway trims at a time.
 * The quorum is etcd, and the floor is the last event trimmed from it.
 *
 * The floor is raised before anything is deleted, so a reader that misses an event sees the floor and fetches it from a
 * gateway.
 */
import type { Head, Position } from '../event-log.ts';
import {
  type Compare,
  type KeyValue,
  type KeyValueQuorum,
  keyAfter,
  type Operation,
  prefixEnd,
  rangeValues,
  readOnlyTxn,
} from '../key-value-quorum.ts';
import type { KeyRing } from '../signing.ts';
import { blobChunkKey, extractEventHash, parseBlobRef } from './event-value.ts';
import {
  ACKS,
  BLOBS,
  CHECKPOINTS,
  checkpointKey,
  decodeAck,
  decodeHead,
  EVENTS,
  encodeHead,
  eventKey,
  FLOOR,
  HEAD,
  parsePosition,
} from './quorum-keys.ts';
import { decodeCheckpoint } from './shared-checkpoints.ts';

const RETAINED_EVENTS = 20_000n; // Lets a gateway catch up from the quorum after a short outage. About 20 MB.
const UNRESPONSIVE_MS = 7 * 24 * 60 * 60 * 1000; // A gateway that is silent for longer must catch up from a peer.
const PAGE_EVENTS = 100; // Even with a blob each, this fits the operation limit of one transaction.

/** Stands for a floor that cannot be raised, since position 0 is never above the current one. */
const NO_NEW_FLOOR: Head = { position: 0n, hash: new Uint8Array(), generation: 0 };

/** The inputs that determine how much of the log the quorum retains. */
export interface TrimRules {
  readonly quorum: KeyValueQuorum;
  readonly clusterId: string;
  readonly keys: KeyRing;
  /** Node ids of all gateways with a log. Only their acknowledgements and signatures count. */
  readonly gateways: readonly string[];
  /** The gateways' names by node id, for `heldBy`. Without a name, it shows the id. */
  readonly names?: ReadonlyMap<string, string>;
  /** Wall clock, used only to determine how long a gateway has been silent. */
  readonly nowMs: number;
  readonly retainedEvents?: bigint;
  /** The position of the last redaction event. No events are kept for catching up until the floor has reached it. */
  readonly lastRedaction?: Position;
  /** A gateway that has acknowledged nothing for this long no longer holds back the floor. */
  readonly silentMs?: number;
  readonly timeoutMs: number;
}

export interface TrimOptions extends TrimRules {
  /** Compared in every transaction, e.g. the creation revision of the trimmer's lock. */
  readonly fence?: Compare;
  /** False if the etcd cluster is shared with other applications. */
  readonly compact: boolean;
}

export interface TrimState {
  readonly head: Position;
  /** The last event that has been trimmed from the quorum. */
  readonly floor: Position;
  /** What holds back the floor, for operators; empty if nothing does. */
  readonly heldBy: string;
}

export interface TrimReport extends Omit<TrimState, 'head'> {
  readonly removed: number;
}

export async function trimLog(options: TrimOptions): Promise<TrimReport> {
  const plan = await planTrim(options);
  if (!plan) return { floor: 0n, removed: 0, heldBy: 'head or floor cannot be read' };
  const { floor, nextFloor, heldBy } = plan;
  const canRaise = nextFloor.position > floor.position;
  if (canRaise && !(await raiseFloor(plan.floorValue, nextFloor, options))) {
    return { floor: floor.position, removed: 0, heldBy: 'another gateway is trimming' };
  }
  const { position: newFloor } = canRaise ? nextFloor : floor;
  const removed = await removeUpTo(newFloor, options);
  await removeOldCheckpoints(newFloor, options);
  await removeOrphans(newFloor, options);
  if (options.compact && removed > 0) await compactAll(options);
  return { floor: newFloor, removed, heldBy };
}

/** Reports what the quorum retains and why, without changing it. Returns null if that cannot be read. */
export async function readTrimState(rules: TrimRules): Promise<TrimState | null> {
  const plan = await planTrim(rules);
  if (!plan) return null;
  return { head: plan.head.position, floor: plan.floor.position, heldBy: plan.heldBy };
}

interface TrimPlan {
  readonly head: Head;
  readonly floor: Head;
  readonly floorValue: KeyValue;
  /** The new floor, or `NO_NEW_FLOOR`. */
  readonly nextFloor: Head;
  readonly heldBy: string;
}

async function planTrim(rules: TrimRules): Promise<TrimPlan | null> {
  const { quorum, timeoutMs } = rules;
  const ranges = [{ key: HEAD }, { key: FLOOR }, { key: ACKS, end: prefixEnd(ACKS) }];
  const { results } = await quorum.txn(readOnlyTxn(ranges), { timeoutMs });
  const [heads, floors, acks] = results.map(rangeValues);
  const head = heads?.[0] && decodeHead(heads[0].value);
  const floorValue = floors?.[0];
  const floor = floorValue && decodeHead(floorValue.value);
  if (!head || !floorValue || !floor) return null;
  const containsRedacted = floor.position < (rules.lastRedaction ?? 0n);
  const limit = computeTrimLimit(
    head,
    acks ?? [],
    containsRedacted ? { ...rules, retainedEvents: 0n } : rules,
  );
  const nextFloor = await findNewFloor(limit.position, floor.position, rules);
  const waitsForCheckpoint = limit.position > floor.position && nextFloor.position < limit.position;
  return {
    head,
    floor,
    floorValue,
    nextFloor,
    heldBy: waitsForCheckpoint ? 'the newest checkpoint of a majority' : limit.heldBy,
  };
}

function computeTrimLimit(
  head: Head,
  acks: readonly KeyValue[],
  { gateways, names, nowMs, retainedEvents = RETAINED_EVENTS, silentMs = UNRESPONSIVE_MS }: TrimRules,
): { position: Position; heldBy: string } {
  let limit = { position: head.position - retainedEvents, heldBy: '' };
  for (const { key, value } of acks) {
    const node = key.slice(ACKS.length);
    const ack = decodeAck(value);
    if (!ack || !gateways.includes(node) || nowMs - ack.atMs > silentMs) continue;
    if (ack.position < limit.position)
      limit = { position: ack.position, heldBy: `${names?.get(node) ?? node} at ${ack.position}` };
  }
  return limit;
}

/** The newest checkpoint up to the limit for which a majority of the gateways signed the same hash. */
async function findNewFloor(limit: Position, floor: Position, rules: TrimRules): Promise<Head> {
  if (limit <= floor) return NO_NEW_FLOOR;
  const range = { key: checkpointKey(floor + 1n), end: checkpointKey(limit + 1n) };
  const { values } = await rules.quorum.range(range, rules);
  for (const { key, value } of [...values].reverse()) {
    const position = parsePosition(key, CHECKPOINTS);
    if (position === null) continue;
    const signed = [...decodeCheckpoint(value, position, rules).values()];
    const byGateways = signed.filter(({ node }) => rules.gateways.includes(node));
    const [first] = byGateways;
    if (!first) continue;
    const agreeing = byGateways.filter(({ hash }) => Buffer.compare(hash, first.hash) === 0);
    const isMajority = agreeing.length * 2 > rules.gateways.length;
    if (isMajority && (await matchesQuorum(first, rules))) return first;
  }
  return NO_NEW_FLOOR;
}

/** A checkpoint can become the floor only if it matches the event in the quorum. */
async function matchesQuorum({ position, hash }: Head, { quorum, timeoutMs }: TrimRules): Promise<boolean> {
  const { values } = await quorum.range({ key: eventKey(position) }, { timeoutMs });
  const found = values[0] && extractEventHash(values[0].value);
  return found !== undefined && found !== null && Buffer.compare(found, hash) === 0;
}

async function raiseFloor(floor: KeyValue, nextFloor: Head, options: TrimOptions): Promise<boolean> {
  const { succeeded } = await fencedTxn(
    options,
    [{ key: FLOOR, modRevision: floor.modRevision }],
    [{ type: 'put', key: FLOOR, value: encodeHead(nextFloor) }],
  );
  return succeeded;
}

async function removeUpTo(floor: Position, options: TrimOptions): Promise<number> {
  const { quorum, timeoutMs } = options;
  let removed = 0;
  for (;;) {
    const range = { key: EVENTS, end: eventKey(floor + 1n), limit: PAGE_EVENTS };
    const { values } = await quorum.range(range, { timeoutMs });
    const last = values.at(-1);
    if (!last) return removed;
    const blobs = values.map(({ value }) => parseBlobRef(value)).filter((blob) => blob !== null);
    const deletes: Operation[] = blobs.map((blob) => {
      const prefix = `${BLOBS}${blob.sha256}/`;
      return { type: 'delete', key: prefix, end: prefixEnd(prefix) };
    });
    const events: Operation = { type: 'delete', key: EVENTS, end: keyAfter(last.key) };
    const { succeeded } = await fencedTxn(options, [], [events, ...deletes]);
    if (!succeeded) return removed;
    removed += values.length;
  }
}

/** Keeps the newest checkpoint at or below the floor, for gateways that catch up to verify against. */
async function removeOldCheckpoints(floor: Position, options: TrimOptions): Promise<void> {
  const range = { key: CHECKPOINTS, end: checkpointKey(floor + 1n), keysOnly: true };
  const { values } = await options.quorum.range(range, options);
  const newest = values.at(-1);
  if (values.length < 2 || !newest) return;
  await fencedTxn(options, [], [{ type: 'delete', key: CHECKPOINTS, end: newest.key }]);
}

/** Deletes blobs whose event was never written: older than the first retained event and not referenced by any. */
async function removeOrphans(floor: Position, options: TrimOptions): Promise<void> {
  const { quorum } = options;
  const [first] = (await quorum.range({ key: eventKey(floor + 1n) }, options)).values;
  const chunks = (await quorum.range({ key: BLOBS, end: prefixEnd(BLOBS), keysOnly: true }, options)).values;
  const firstChunks = chunks.filter(({ key }) => key.endsWith('/0'));
  const old = firstChunks.filter(({ modRevision }) => modRevision < (first?.modRevision ?? 0n));
  if (old.length === 0) return;
  const referenced = await referencedBlobs(floor, options);
  for (const { key, modRevision } of old) {
    if (referenced.has(key)) continue;
    const prefix = key.slice(0, -1); // Without the chunk number.
    await fencedTxn(
      options,
      [{ key, modRevision }],
      [{ type: 'delete', key: prefix, end: prefixEnd(prefix) }],
    );
  }
}

async function referencedBlobs(floor: Position, { quorum, timeoutMs }: TrimOptions): Promise<Set<string>> {
  const referenced = new Set<string>();
  let key = eventKey(floor + 1n);
  for (let more = true; more;) {
    const page = await quorum.range({ key, end: prefixEnd(EVENTS), limit: PAGE_EVENTS }, { timeoutMs });
    for (const { value } of page.values) {
      const blob = parseBlobRef(value);
      if (blob) referenced.add(blobChunkKey(blob, 0));
    }
    more = page.more;
    key = keyAfter(page.values.at(-1)?.key ?? key);
  }
  return referenced;
}

async function compactAll({ quorum, timeoutMs }: TrimOptions): Promise<void> {
  const { revision } = await quorum.range({ key: HEAD }, { timeoutMs });
  await quorum.compact(revision);
}

function fencedTxn(
  { quorum, fence, timeoutMs }: TrimOptions,
  compare: readonly Compare[],
  success: readonly Operation[],
): ReturnType<KeyValueQuorum['txn']> {
  return quorum.txn({ compare: fence ? [fence, ...compare] : compare, success }, { timeoutMs });
}

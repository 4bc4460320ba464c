/**
 * Validates and seals a group of appends: each batch extends the head, repeats an earlier append or is rejected. To
 * seal an event is to give it a position, a hash and a signature.
 *
 * A batch is validated against the log at the head plus the earlier batches of the group. Its result may therefore
 * depend on the group, and is delivered only once the group is durable.
 */
import type { PendingAppend } from './append-queue.ts';
import { buildRecord, encodeCanonical, sha256Digest } from './event-codec.ts';
import {
  type AppendResult,
  type ExpectedVersion,
  type Head,
  LogError,
  type NewEvent,
  type Position,
  type StoredEvent,
} from './event-log.ts';
import { isRedaction } from './redaction.ts';
import type { Signer } from './signing.ts';

const CACHED_STREAMS_MAX = 10_000; // Stream versions cached in memory, about 1 MB.

/** An event with its record, ready to be written. */
export interface SealedEvent {
  readonly event: StoredEvent;
  readonly record: Buffer;
}

export interface Validation {
  readonly pending: PendingAppend;
  /** The batch's position in the log or in this group; null if it is rejected. */
  readonly appended: AppendResult | null;
  /** True if the result holds regardless of what else is committed, here or on another node. */
  readonly isFinal: boolean;
  settle(): void;
}

export interface ValidatedGroup {
  readonly sealed: readonly SealedEvent[];
  /** One per append, in order. */
  readonly validations: readonly Validation[];
}

/** The lookups that validation needs, as of the head. */
export interface LogLookups {
  /** Where each event id was recorded, or null. */
  findPositions(ids: readonly string[]): Promise<(Position | null)[]>;
  /** The number of events in a stream. */
  streamVersion(stream: string): Promise<number>;
}

/** Caches the versions of active streams, so that an append need not look them up. */
export class StreamVersions {
  readonly #cache = new Map<string, number>();

  async load(streams: ReadonlySet<string>, lookups: LogLookups): Promise<Map<string, number>> {
    const versions = new Map<string, number>();
    await Promise.all(
      [...streams].map(async (stream) => {
        versions.set(stream, this.#cache.get(stream) ?? (await lookups.streamVersion(stream)));
      }),
    );
    return versions;
  }

  /** Must be called for every event that the log commits. */
  record(events: readonly SealedEvent[]): void {
    if (this.#cache.size + events.length > CACHED_STREAMS_MAX) this.#cache.clear();
    for (const { event } of events) {
      if (isRedaction(event)) this.#cache.clear(); // It may have renamed streams.
      this.#cache.set(event.stream, event.version);
    }
  }

  clear(): void {
    this.#cache.clear();
  }
}

/** `head` carries the generation for the new events. */
export async function validateGroup(
  pending: readonly PendingAppend[],
  head: Head,
  context: { lookups: LogLookups; versions: StreamVersions; signer: Signer },
): Promise<ValidatedGroup> {
  const { lookups, versions, signer } = context;
  const ids = pending.flatMap((append) => append.batch.map((newEvent) => newEvent.id));
  const positions = await lookups.findPositions(ids);
  const recorded = new Map<string, Position>();
  for (const [i, position] of positions.entries()) if (position !== null) recorded.set(ids[i]!, position);
  const group = new Group(
    head,
    { recorded, versions: await versions.load(collectStreams(pending), lookups) },
    signer,
  );
  const validations = pending.map((append) => group.validate(append));
  return { sealed: group.sealed, validations };
}

function collectStreams(pending: readonly PendingAppend[]): Set<string> {
  const streams = new Set<string>();
  for (const { batch, expect } of pending) {
    for (const newEvent of batch) streams.add(newEvent.stream);
    if (typeof expect === 'object' && 'stream' in expect) streams.add(expect.stream);
  }
  return streams;
}

class Group {
  readonly sealed: SealedEvent[] = [];
  readonly #head: Head;
  readonly #versionsAtHead: ReadonlyMap<string, number>;
  readonly #versions: Map<string, number>;
  readonly #ids: Map<string, Position>;
  readonly #signer: Signer;
  #position: Position;
  #hash: Uint8Array;

  constructor(
    head: Head,
    known: { recorded: Map<string, Position>; versions: ReadonlyMap<string, number> },
    signer: Signer,
  ) {
    this.#head = head;
    this.#position = head.position;
    this.#hash = head.hash;
    this.#ids = known.recorded;
    this.#versionsAtHead = known.versions;
    this.#versions = new Map(known.versions);
    this.#signer = signer;
  }

  /** Validates a batch and adds it to the group if it passes. */
  validate(pending: PendingAppend): Validation {
    const { batch, expect } = pending;
    const recordedPositions = batch.map((newEvent) => this.#ids.get(newEvent.id));
    if (recordedPositions.some((position) => position !== undefined))
      return this.#validateRepeat(pending, recordedPositions);
    const conflict = this.#findConflict(expect);
    if (conflict) {
      const settle = (): void => pending.reject(conflict);
      return { pending, appended: null, isFinal: this.#isStale(expect), settle };
    }
    const first = this.#position + 1n;
    for (const newEvent of batch) this.#seal(newEvent);
    const appended = { first, last: this.#position, repeated: false };
    return { pending, appended, isFinal: false, settle: () => pending.resolve(appended) };
  }

  /** Repeating the same ids returns the same result. A batch that matches only in part, or in another order, is a conflict. */
  #validateRepeat(pending: PendingAppend, recordedPositions: readonly (Position | undefined)[]): Validation {
    const first = recordedPositions[0];
    if (first !== undefined && recordedPositions.every((position, i) => position === first + BigInt(i))) {
      const last = first + BigInt(recordedPositions.length - 1);
      const appended = { first, last, repeated: true };
      const isFinal = last <= this.#head.position;
      return { pending, appended, isFinal, settle: () => pending.resolve(appended) };
    }
    const recordedAt = recordedPositions.find((position) => position !== undefined)!;
    const message = `an id of this batch was recorded in another one, at position ${recordedAt}`;
    const conflict = new LogError('version-conflict', message, recordedAt);
    const isFinal = recordedAt <= this.#head.position;
    return { pending, appended: null, isFinal, settle: () => pending.reject(conflict) };
  }

  #findConflict(expect: ExpectedVersion): LogError | null {
    if (expect === 'any') return null;
    if ('head' in expect) {
      if (expect.head === this.#position) return null;
      return new LogError('version-conflict', `the head is at ${this.#position}`, this.#position);
    }
    const actual = this.#versions.get(expect.stream)!;
    if (expect.version === actual) return null;
    return new LogError('version-conflict', `the stream is at version ${actual}`, BigInt(actual));
  }

  /** Positions and versions only increase, so an expectation that is already behind the head can never be met. */
  #isStale(expect: ExpectedVersion): boolean {
    if (expect === 'any') return false;
    if ('head' in expect) return expect.head < this.#head.position;
    return expect.version < this.#versionsAtHead.get(expect.stream)!;
  }

  #seal(newEvent: NewEvent): void {
    const position = this.#position + 1n;
    const version = this.#versions.get(newEvent.stream)! + 1;
    const { id, stream, kind, schema, atMs, actor, reason, payload } = newEvent; // Listed explicitly so that no other property is stored.
    const unsigned = {
      id,
      stream,
      kind,
      schema,
      atMs,
      actor,
      reason,
      payload,
      position,
      version,
      generation: this.#head.generation,
      node: this.#signer.node,
      prev: this.#hash,
    };
    const canonical = encodeCanonical(unsigned);
    const hash = sha256Digest(canonical);
    const signature = this.#signer.sign(hash);
    this.sealed.push({
      event: { ...unsigned, hash, signature },
      record: buildRecord(canonical, hash, signature),
    });
    this.#position = position;
    this.#hash = hash;
    this.#versions.set(stream, version);
    this.#ids.set(id, position);
  }
}

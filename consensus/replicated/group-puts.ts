/**
 * Turns a sealed group into transactions: one per chunk of each large body, then one for all events and the head. The
 * last compares the blobs' revisions, so it fails if a blob was deleted in the meantime. To seal an event is to give it
 * a position, a hash and a signature.
 */
import type { SealedEvent } from '../event-group.ts';
import type { CallOptions, Compare, KeyValueQuorum, Operation } from '../key-value-quorum.ts';
import {
  blobPuts,
  bodyBytes,
  encodeEventBody,
  encodeInlineValue,
  encodeShortValue,
  INLINE_BODY_BYTES_MAX,
  LARGE_GROUP_BODY_BYTES_MAX,
} from './event-value.ts';
import { eventKey } from './quorum-keys.ts';

const EVENTS_BYTES_MAX = 1024 * 1024; // etcd rejects requests over 1.5 MiB, and keys and framing need room too.

export type Put = Extract<Operation, { type: 'put' }>;

export interface GroupPuts {
  readonly events: readonly Put[];
  /** The chunks of each large body, in the order in which they must be written. */
  readonly blobs: readonly (readonly Put[])[];
}

export function buildGroupPuts(sealed: readonly SealedEvent[]): GroupPuts {
  const inlineBytes = sealed.reduce((sum, item) => sum + (isLarge(item) ? 0 : item.record.length), 0);
  const bodyMax = inlineBytes > EVENTS_BYTES_MAX ? LARGE_GROUP_BODY_BYTES_MAX : INLINE_BODY_BYTES_MAX;
  const events: Put[] = [];
  const blobs: Put[][] = [];
  for (const item of sealed) {
    const key = eventKey(item.event.position);
    if (bodyBytes(item.event) <= bodyMax) events.push({ type: 'put', key, value: encodeInlineValue(item) });
    else {
      const body = encodeEventBody(item.event);
      events.push({ type: 'put', key, value: encodeShortValue(item, body) });
      blobs.push(blobPuts(body));
    }
  }
  return { events, blobs };
}

function isLarge({ event }: SealedEvent): boolean {
  return bodyBytes(event) > INLINE_BODY_BYTES_MAX;
}

/** Writes blobs idempotently and remembers the revisions that the append must compare. */
export class BlobWriter {
  readonly #quorum: KeyValueQuorum;
  readonly #revisions = new Map<string, bigint>();

  constructor(quorum: KeyValueQuorum) {
    this.#quorum = quorum;
  }

  async put(blobs: GroupPuts['blobs'], options: CallOptions): Promise<Compare[]> {
    const compares: Compare[] = [];
    for (const chunks of blobs) {
      const { key } = chunks.at(-1)!;
      let modRevision = this.#revisions.get(key);
      if (modRevision === undefined) {
        for (const chunk of chunks) {
          modRevision = (await this.#quorum.txn({ compare: [], success: [chunk] }, options)).revision;
        }
        this.#revisions.set(key, modRevision!);
      }
      compares.push({ key, modRevision: modRevision! });
    }
    return compares;
  }

  /** Call when the blobs may have been deleted or are no longer needed. */
  reset(): void {
    this.#revisions.clear();
  }
}

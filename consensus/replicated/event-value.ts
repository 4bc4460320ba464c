/**
 * Encodes an event for the quorum: its whole record or, if reason and payload are large, a short form with the body in
 * a separate blob. Decoding yields the exact original record or nothing. The quorum is the etcd cluster that orders the
 * log.
 *
 *   u8 1 | record
 *   u8 2 | 32 SHA-256 of the body | u32 body length | record with empty reason and payload, real hash and signature
 *   body   u32 | event id | u32 | reason | u32 | payload
 *
 * The body contains the event id, so a blob belongs to one event and is deleted when that event is trimmed.
 */
import { hash } from 'node:crypto';
import { buildRecord, decodeRecord, encodeCanonical, isRedactedRecord } from '../event-codec.ts';
import type { SealedEvent } from '../event-group.ts';
import type { StoredEvent } from '../event-log.ts';
import type { Operation } from '../key-value-quorum.ts';
import { BLOBS } from './quorum-keys.ts';

/** Larger bodies go to a blob. 100 events must fit one 1 MiB transaction, and most are under a kilobyte. */
export const INLINE_BODY_BYTES_MAX = 64 * 1024;
/** The lower limit for a group that would otherwise be too large for one transaction. */
export const LARGE_GROUP_BODY_BYTES_MAX = 2 * 1024;
const CHUNK_BYTES = 512 * 1024;
const BODY_BYTES_MAX = 2 * 1024 * 1024; // The maximum payload and reason, plus a margin.
const INLINE_FORM = 1;
const SHORT_FORM = 2;
const DIGEST_BYTES = 32;
const SIGNATURE_BYTES = 64;
const LENGTH_BYTES = 4;
const DIGEST_OFFSET = 1;
const BODY_LENGTH_OFFSET = DIGEST_OFFSET + DIGEST_BYTES;
const SHORT_HEADER_BYTES = BODY_LENGTH_OFFSET + LENGTH_BYTES;

/** Identifies the blob that holds the body of a short form. */
export interface BlobRef {
  readonly sha256: string;
  readonly bytes: number;
}

export function bodyBytes(event: StoredEvent): number {
  return event.payload.length + Buffer.byteLength(event.reason);
}

export function encodeInlineValue(sealed: SealedEvent): Uint8Array {
  return Buffer.concat([Buffer.of(INLINE_FORM), sealed.record]);
}

export function encodeShortValue({ event }: SealedEvent, body: Uint8Array): Uint8Array {
  const header = Buffer.alloc(SHORT_HEADER_BYTES);
  header[0] = SHORT_FORM;
  header.set(hash('sha256', body, 'buffer'), DIGEST_OFFSET);
  header.writeUInt32BE(body.length, BODY_LENGTH_OFFSET);
  const bare = encodeCanonical({ ...event, reason: '', payload: new Uint8Array() });
  return Buffer.concat([header, buildRecord(bare, event.hash, event.signature)]);
}

export function encodeEventBody({
  id,
  reason,
  payload,
}: Pick<StoredEvent, 'id' | 'reason' | 'payload'>): Buffer {
  return Buffer.concat(
    [Buffer.from(id), Buffer.from(reason), payload].flatMap((part) => [u32(part.length), part]),
  );
}

/** Puts for a body's chunks. Chunk 0 comes last, so its presence implies that all are present. */
export function blobPuts(body: Uint8Array): Extract<Operation, { type: 'put' }>[] {
  const sha256 = hash('sha256', body);
  const puts: Extract<Operation, { type: 'put' }>[] = [];
  for (let n = Math.ceil(body.length / CHUNK_BYTES) - 1; n >= 0; n--) {
    const value = body.subarray(n * CHUNK_BYTES, (n + 1) * CHUNK_BYTES);
    puts.push({ type: 'put', key: blobChunkKey({ sha256 }, n), value });
  }
  return puts;
}

export function blobChunkKey({ sha256 }: Pick<BlobRef, 'sha256'>, chunk: number): string {
  return `${BLOBS}${sha256}/${chunk}`;
}

/** Keys of all chunks, in order. */
export function blobChunkKeys(blob: BlobRef): string[] {
  return Array.from({ length: Math.ceil(blob.bytes / CHUNK_BYTES) }, (_, n) => blobChunkKey(blob, n));
}

/** The blob that a value refers to; null if it has none or is malformed. */
export function parseBlobRef(value: Uint8Array): BlobRef | null {
  if (value[0] !== SHORT_FORM || value.length <= SHORT_HEADER_BYTES) return null;
  const data = Buffer.from(value.buffer, value.byteOffset, value.length);
  const bytes = data.readUInt32BE(BODY_LENGTH_OFFSET);
  if (bytes === 0 || bytes > BODY_BYTES_MAX) return null;
  return { sha256: data.toString('hex', DIGEST_OFFSET, BODY_LENGTH_OFFSET), bytes };
}

/** Reconstructs an event's record from its value and, for a short form, the blob's `body`. Returns null if they do not match. */
export function decodeEventValue(value: Uint8Array, body: Buffer | null): Buffer | null {
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.length);
  // The quorum holds only originals. A redacted record would let anyone who can write to it choose the content.
  if (bytes[0] === INLINE_FORM) return isRedactedRecord(bytes.subarray(1)) ? null : bytes.subarray(1);
  const blob = parseBlobRef(value);
  if (!blob || !body || hash('sha256', body) !== blob.sha256) return null;
  try {
    const event = decodeRecord(bytes.subarray(SHORT_HEADER_BYTES));
    const [id, reason, payload] = splitBody(body);
    if (id.toString('utf8') !== event.id) return null;
    const canonical = encodeCanonical({ ...event, reason: reason.toString('utf8'), payload });
    return buildRecord(canonical, event.hash, event.signature);
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
}

/** The unverified event hash in a value; null if the value is too short. */
export function extractEventHash(value: Uint8Array): Uint8Array | null {
  const trailerBytes = DIGEST_BYTES + SIGNATURE_BYTES;
  return value.length <= trailerBytes ? null : value.subarray(-trailerBytes, -SIGNATURE_BYTES);
}

function splitBody(body: Buffer): [Buffer, Buffer, Buffer] {
  const parts: Buffer[] = [];
  for (let offset = 0; parts.length < 3;) {
    const from = offset + LENGTH_BYTES;
    offset = from + body.readUInt32BE(offset);
    if (offset > body.length) throw new RangeError('truncated body');
    parts.push(body.subarray(from, offset));
  }
  return parts as [Buffer, Buffer, Buffer];
}

function u32(value: number): Buffer {
  const out = Buffer.alloc(LENGTH_BYTES);
  out.writeUInt32BE(value);
  return out;
}

/**
 * The canonical encoding of an event, which is hashed, signed and stored. This storage format must never change; a new
 * format gets a new first byte.
 *
 *   canonical  u8 1 | u64 position | u32 generation | u64 version | u64 atMs | u32 schema
 *              | str id | str stream | str kind | str actor | str node | str reason | 32 prev | u32 length | payload
 *   record     canonical | 32 hash = SHA-256(canonical) | 64 signature = Ed25519(hash)
 *   redacted   u8 2 | 32 SHA-256 of the rest | u64 position of the redaction event | record
 *
 * Big endian; `str` is a u32 length followed by UTF-8. A redacted record has the new content, with the hash and signature
 * of the original. Its checksum detects only accidents; the redaction event proves the content (redaction-check.ts).
 */
import { hash as computeHash } from 'node:crypto';
import { LogError, type Position, type StoredEvent } from './event-log.ts';

export const HASH_BYTES = 32;
const SIGNATURE_BYTES = 64;
const TRAILER_BYTES = HASH_BYTES + SIGNATURE_BYTES;
const FORMAT = 1;
/** The u32 length that precedes each text and the payload. */
const LENGTH_BYTES = 4;
const FIXED_BYTES = 1 + 8 + 4 + 8 + 8 + 4;
const POSITION_OFFSET = 1;
const GENERATION_OFFSET = 9;
const VERSION_OFFSET = 13;
const TIME_OFFSET = 21;
const SCHEMA_OFFSET = 29;
const REDACTED_FORMAT = 2;
const CHECKSUM_OFFSET = 1;
const REDACTED_BY_OFFSET = CHECKSUM_OFFSET + HASH_BYTES;
const REDACTED_PREFIX_BYTES = REDACTED_BY_OFFSET + 8;

/** The `prev` hash of the first event. */
export const NO_HASH: Uint8Array = new Uint8Array(HASH_BYTES);

/** An event with a position but no hash or signature yet. */
export type UnsignedEvent = Omit<StoredEvent, 'hash' | 'signature'>;

export function encodeCanonical(event: UnsignedEvent): Buffer {
  const texts = [event.id, event.stream, event.kind, event.actor, event.node, event.reason];
  const textBytes = texts.reduce((sum, text) => sum + LENGTH_BYTES + Buffer.byteLength(text), 0);
  const out = Buffer.allocUnsafe(FIXED_BYTES + textBytes + HASH_BYTES + LENGTH_BYTES + event.payload.length);
  let offset = out.writeUInt8(FORMAT, 0);
  offset = out.writeBigUInt64BE(event.position, offset);
  offset = out.writeUInt32BE(event.generation, offset);
  offset = out.writeBigUInt64BE(BigInt(event.version), offset);
  offset = out.writeBigUInt64BE(BigInt(event.atMs), offset);
  offset = out.writeUInt32BE(event.schema, offset);
  for (const text of texts) {
    const length = out.write(text, offset + LENGTH_BYTES);
    offset = out.writeUInt32BE(length, offset) + length;
  }
  out.set(event.prev, offset);
  offset = out.writeUInt32BE(event.payload.length, offset + HASH_BYTES);
  out.set(event.payload, offset);
  return out;
}

export function sha256Digest(canonical: Uint8Array): Buffer {
  return computeHash('sha256', canonical, 'buffer');
}

export function buildRecord(canonical: Buffer, hash: Uint8Array, signature: Uint8Array): Buffer {
  return Buffer.concat([canonical, hash, signature]);
}

/** Encodes a stored event to its record. */
export function encodeRecord(event: StoredEvent): Buffer {
  const record = buildRecord(encodeCanonical(event), event.hash, event.signature);
  if (event.redacted === undefined) return record;
  const redacted = Buffer.concat([Buffer.alloc(REDACTED_PREFIX_BYTES, REDACTED_FORMAT), record]);
  redacted.writeBigUInt64BE(event.redacted, REDACTED_BY_OFFSET);
  redacted.set(sha256Digest(redacted.subarray(REDACTED_BY_OFFSET)), CHECKSUM_OFFSET);
  return redacted;
}

export function isRedactedRecord(record: Uint8Array): boolean {
  return record[0] === REDACTED_FORMAT;
}

/** Values that a record is expected to contain. Where they match, the event reuses them to avoid allocations. */
interface DecodeHints {
  readonly position: Position;
  readonly prev: Uint8Array | null;
  /** The previous event, whose strings usually repeat. */
  readonly previousEvent: StoredEvent | null;
}

/** Decodes a record without verifying it. Throws RangeError if its lengths are inconsistent. */
export function decodeRecord(record: Buffer, hints: DecodeHints | null = null): StoredEvent {
  if (!isRedactedRecord(record)) return decodeFields(record, hints);
  const event = decodeFields(record.subarray(REDACTED_PREFIX_BYTES), hints);
  const redacted = record.readBigUInt64BE(REDACTED_BY_OFFSET);
  if (redacted <= event.position) throw new RangeError('event record: redacted by an earlier event');
  return { ...event, redacted };
}

function decodeFields(record: Buffer, hints: DecodeHints | null): StoredEvent {
  const end = record.length - TRAILER_BYTES;
  if (end < FIXED_BYTES || record[0] !== FORMAT) throw new RangeError('not an event record');
  let offset = FIXED_BYTES;
  const readText = (expected?: string): string => {
    const from = offset + LENGTH_BYTES;
    offset = from + record.readUInt32BE(offset);
    if (offset > end) throw new RangeError('event record: text extends past the end');
    return expected !== undefined && equalsAscii(record, from, offset, expected)
      ? expected
      : record.toString('utf8', from, offset);
  };
  const previousEvent = hints?.previousEvent;
  const id = readText();
  const stream = readText();
  const kind = readText(previousEvent?.kind);
  const actor = readText(previousEvent?.actor);
  const node = readText(previousEvent?.node);
  const reason = readText(previousEvent?.reason);
  const payloadOffset = offset + HASH_BYTES + LENGTH_BYTES;
  if (payloadOffset > end || record.readUInt32BE(payloadOffset - LENGTH_BYTES) !== end - payloadOffset) {
    throw new RangeError('event record: invalid payload length');
  }
  // Plain Uint8Arrays, because a Buffer costs twice as much. Reading `buffer` calls into the runtime, so do it once.
  const { buffer, byteOffset } = record;
  const view = (from: number, to: number): Uint8Array => new Uint8Array(buffer, byteOffset + from, to - from);
  const samePosition = hints !== null && readSafeInteger(record, POSITION_OFFSET) === Number(hints.position);
  return {
    id,
    stream,
    kind,
    schema: record.readUInt32BE(SCHEMA_OFFSET),
    atMs: readSafeInteger(record, TIME_OFFSET),
    actor,
    reason,
    payload: view(payloadOffset, end),
    position: samePosition ? hints.position : record.readBigUInt64BE(POSITION_OFFSET),
    generation: record.readUInt32BE(GENERATION_OFFSET),
    version: readSafeInteger(record, VERSION_OFFSET),
    node,
    prev:
      hints?.prev && hashEqualsAt(record, offset, hints.prev)
        ? hints.prev
        : view(offset, offset + HASH_BYTES),
    hash: record.subarray(end, end + HASH_BYTES), // A Buffer, as on the write path, because it becomes the head's hash.
    signature: view(end + HASH_BYTES, record.length),
  };
}

/** Whether the bytes equal the string. Always false for non-ASCII strings. */
function equalsAscii(record: Buffer, from: number, to: number, text: string): boolean {
  if (to - from !== text.length) return false;
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i);
    if (code > 0x7f || record[from + i] !== code) return false;
  }
  return true;
}

function hashEqualsAt(record: Buffer, offset: number, hash: Uint8Array): boolean {
  for (let i = 0; i < HASH_BYTES; i++) if (record[offset + i] !== hash[i]) return false;
  return true;
}

/** A u64 that was a safe integer when it was written. */
function readSafeInteger(record: Buffer, offset: number): number {
  return record.readUInt32BE(offset) * 0x1_0000_0000 + record.readUInt32BE(offset + 4);
}

/** Compares the digest as a string: a Buffer costs twice as much, and a replay does this a million times. */
function hashMatches(record: Buffer, end: number): boolean {
  if (isRedactedRecord(record))
    return sha256Digest(record.subarray(REDACTED_BY_OFFSET)).equals(
      record.subarray(CHECKSUM_OFFSET, REDACTED_BY_OFFSET),
    );
  const hash = computeHash('sha256', new Uint8Array(record.buffer, record.byteOffset, end), 'binary');
  for (let i = 0; i < HASH_BYTES; i++) if (record[end + i] !== hash.charCodeAt(i)) return false;
  return true;
}

/**
 * Decodes a record that must be at `position` and follow `prev` (null if unknown). Throws `log-damaged` if its hash,
 * position or link is wrong, so an altered event is never served. `previousEvent` is only a hint.
 */
export function decodeVerifiedEvent(
  record: Buffer,
  position: Position,
  prev: Uint8Array | null,
  previousEvent: StoredEvent | null = null,
): StoredEvent {
  const end = record.length - TRAILER_BYTES;
  if (end < FIXED_BYTES) throw damagedEventError(position, 'is too short');
  if (!hashMatches(record, end)) throw damagedEventError(position, 'does not match its hash');
  let event: StoredEvent;
  try {
    event = decodeRecord(record, { position, prev, previousEvent });
  } catch (error) {
    throw damagedEventError(position, (error as Error).message);
  }
  if (event.position !== position)
    throw damagedEventError(position, `is missing, found ${event.position} instead`);
  // Comparing identity is enough, because the decoder reuses the hint if the bytes are equal.
  if (prev !== null && event.prev !== prev) {
    throw damagedEventError(position, 'does not follow the event before it');
  }
  return event;
}

export function damagedEventError(position: Position, problem: string): LogError {
  return new LogError('log-damaged', `event ${position} ${problem}`, position);
}

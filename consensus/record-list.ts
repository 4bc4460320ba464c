/** Many events as one run of octets, for a file or a line: each is `u32 length | record` (event-codec.ts), big endian. */
import { decodeRecord, encodeCanonical } from './event-codec.ts';
import type { StoredEvent } from './event-log.ts';

const LENGTH_BYTES = 4;

export function encodeRecordList(events: readonly StoredEvent[]): Buffer {
  const parts: Uint8Array[] = [];
  for (const event of events) {
    const canonical = encodeCanonical(event);
    const length = Buffer.allocUnsafe(LENGTH_BYTES);
    length.writeUInt32BE(canonical.length + event.hash.length + event.signature.length);
    parts.push(length, canonical, event.hash, event.signature);
  }
  return Buffer.concat(parts);
}

/** Views of `list`. The last one is too short when the list is cut off. */
export function* recordsIn(list: Buffer): Generator<Buffer> {
  for (let at = 0; at < list.length; ) {
    const end = at + LENGTH_BYTES + list.readUInt32BE(at);
    yield list.subarray(at + LENGTH_BYTES, end);
    at = end;
  }
}

/** Unverified. Throws RangeError when the lengths do not fit together. */
export function decodeRecordList(list: Buffer): StoredEvent[] {
  const events: StoredEvent[] = [];
  let before: StoredEvent | null = null;
  for (const record of recordsIn(list)) {
    before = decodeRecord(record, before && { position: before.position + 1n, prev: null, before });
    events.push(before);
  }
  return events;
}

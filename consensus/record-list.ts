/** Encodes a list of events for a file or a network transfer, each as `u32 length | record` (event-codec.ts), big endian. */
import { decodeRecord, encodeRecord } from './event-codec.ts';
import type { StoredEvent } from './event-log.ts';

const LENGTH_BYTES = 4;

export function encodeRecordList(events: readonly StoredEvent[]): Buffer {
  const parts: Uint8Array[] = [];
  for (const event of events) {
    const record = encodeRecord(event);
    const length = Buffer.allocUnsafe(LENGTH_BYTES);
    length.writeUInt32BE(record.length);
    parts.push(length, record);
  }
  return Buffer.concat(parts);
}

/** Yields views of `list`. If the list is truncated, the last one is short. */
export function* splitRecordList(list: Buffer): Generator<Buffer> {
  for (let offset = 0; offset < list.length;) {
    const end = offset + LENGTH_BYTES + list.readUInt32BE(offset);
    yield list.subarray(offset + LENGTH_BYTES, end);
    offset = end;
  }
}

/** Does not verify the events. Throws RangeError if the lengths are inconsistent. */
export function decodeRecordList(list: Buffer): StoredEvent[] {
  const events: StoredEvent[] = [];
  let previous: StoredEvent | null = null;
  for (const record of splitRecordList(list)) {
    previous = decodeRecord(
      record,
      previous && { position: previous.position + 1n, prev: null, previousEvent: previous },
    );
    events.push(previous);
  }
  return events;
}

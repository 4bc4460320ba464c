/** Events survive a round trip through a record list, whatever they share with the previous one. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { encodeCanonical, NO_HASH, sha256Digest } from '#consensus/event-codec.ts';
import type { StoredEvent } from '#consensus/event-log.ts';
import { decodeRecordList, encodeRecordList } from '#consensus/record-list.ts';
import { draft } from '#test/support/consensus/scratch-log.ts';

function buildEvent(position: bigint, prev: Uint8Array, text: string): StoredEvent {
  const placed = {
    ...draft('thing/1', { kind: text, actor: text, reason: text, payload: Uint8Array.of(0, 255) }),
    position,
    generation: 1,
    version: 1,
    node: text,
    prev: Uint8Array.from(prev),
  };
  return { ...placed, hash: sha256Digest(encodeCanonical(placed)), signature: new Uint8Array(64).fill(7) };
}

describe('a list of records', () => {
  it('preserves strings that resemble the previous one', () => {
    const events: StoredEvent[] = [];
    // The code points of the fifth string equal the UTF-8 bytes of the sixth.
    for (const text of ['ab', 'ab', 'ac', 'a', 'Ã¼', 'ü', 'ü', ''])
      events.push(buildEvent(BigInt(events.length + 1), events.at(-1)?.hash ?? NO_HASH, text));
    assert.deepEqual(decodeRecordList(encodeRecordList(events)), events);
  });

  it('preserves the positions and links of non-consecutive events, such as those of one stream', () => {
    const events = [buildEvent(3n, NO_HASH, 'a'), buildEvent(2n ** 40n, new Uint8Array(32).fill(1), 'a')];
    assert.deepEqual(decodeRecordList(encodeRecordList(events)), events);
  });

  it('is rejected if it is truncated', () => {
    const list = encodeRecordList([buildEvent(1n, NO_HASH, 'a')]);
    assert.throws(() => decodeRecordList(list.subarray(0, -1)), RangeError);
  });
});

/** Splitting a message at its first empty line. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { HEADER_BYTES_MAX } from '#domain/formats/mime/header.ts';
import { splitMessage } from '#node/mail/dkim/mail-parts.ts';

/** Reuses one buffer for all chunks. */
function* inChunks(text: string, sizeBytes: number): Generator<Uint8Array> {
  const buffer = Buffer.alloc(sizeBytes);
  for (let start = 0; start < text.length; start += sizeBytes)
    yield buffer.subarray(0, buffer.write(text.slice(start, start + sizeBytes)));
}

const toText = (chunks: Iterable<Uint8Array>): string =>
  Array.from(chunks, (chunk) => Buffer.from(chunk).toString()).join('');

describe('splitMessage', () => {
  it('finds the same parts wherever the chunks end', () => {
    for (const expected of [
      ['A: b\r\n c\r\nD: e\r\n', '\r\n', 'body\r\n\r\nmore\r\n'],
      ['A: b\r\n', '\r\n', ''],
      ['A: b\r\n', '', ''],
      ['', '\r\n', '\r\nA: b\r\n'],
      ['', '', ''],
    ]) {
      const message = expected.join('');
      for (let sizeBytes = 1; sizeBytes <= message.length + 1; sizeBytes += 1) {
        const { header, separator, body } = splitMessage(inChunks(message, sizeBytes)).parts!;
        assert.deepEqual([header.fields.map(({ raw }) => raw), [separator], body].map(toText), expected);
        assert.equal(toText(splitMessage(inChunks(message, sizeBytes)).raw), message);
      }
    }
  });

  it('returns only the raw message if the header exceeds the limit', () => {
    for (const excessBytes of [0, 1, 100_000]) {
      const message = `${'A: '.padEnd(HEADER_BYTES_MAX - 2 + excessBytes, 'b')}\r\n\r\nbody\r\n`;
      const { raw, parts } = splitMessage(inChunks(message, 1024));
      assert.equal(parts === null, excessBytes > 0);
      assert.equal(toText(raw), message);
    }
  });
});

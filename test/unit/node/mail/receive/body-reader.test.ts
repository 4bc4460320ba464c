/** Compares the message body reader with a simple reference, for any chunking. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { BodyReader } from '#node/mail/receive/body-reader.ts';

interface ReadResult {
  readonly message: string;
  readonly rest: string;
  readonly hasEnded: boolean;
  readonly hasBareLineEnd: boolean;
}

/** RFC 5321 §4.5.2 expressed with regular expressions. `text` is the complete input. */
function readByReference(text: string): ReadResult {
  const end = /(?:^|\r\n)\.\r\n/.exec(text);
  const message = end ? text.slice(0, end.index + end[0].length - 3) : text;
  const rest = end ? text.slice(end.index + end[0].length) : '';
  const hasBareLineEnd = /\r(?!\n)|(?<!\r)\n/.test(message);
  return { message: message.replace(/(?<=^|\r\n)\./g, ''), rest, hasEnded: end !== null, hasBareLineEnd };
}

function readChunks(chunks: readonly string[]): ReadResult {
  const reader = new BodyReader(true);
  const pieces: Uint8Array[] = [];
  for (const [i, chunk] of chunks.entries()) {
    const bytes = Buffer.from(chunk, 'latin1');
    const { chunks: content, end } = reader.read(bytes);
    pieces.push(...content);
    if (end !== -1) {
      const rest = bytes.toString('latin1', end) + chunks.slice(i + 1).join('');
      return {
        message: Buffer.concat(pieces).toString('latin1'),
        rest,
        hasEnded: true,
        hasBareLineEnd: reader.hasBareLineEnd,
      };
    }
  }
  return {
    message: Buffer.concat(pieces).toString('latin1'),
    rest: '',
    hasEnded: false,
    hasBareLineEnd: reader.hasBareLineEnd,
  };
}

const text = fc
  .array(
    fc.constantFrom('\r\n', '\r', '\n', '.', '..', 'a', 'some text', '\r\n.', '\r\n.\r\n', '\x00', '\xff'),
    {
      maxLength: 20,
    },
  )
  .map((parts) => parts.join(''));

describe('the message body reader', () => {
  it('agrees with the reference for any text and chunking (property)', async () => {
    await fc.assert(
      fc.property(text, fc.array(fc.nat(40), { maxLength: 6 }), (whole, cuts) => {
        const points = [
          0,
          ...cuts.map((cut) => Math.min(cut, whole.length)).sort((a, b) => a - b),
          whole.length,
        ];
        const actual = readChunks(points.slice(1).map((end, i) => whole.slice(points[i], end)));
        const expected = readByReference(whole);
        assert.equal(actual.hasEnded, expected.hasEnded);
        // Whether a final CR is bare is not known until the next byte.
        if (expected.hasEnded || !whole.endsWith('\r'))
          assert.equal(actual.hasBareLineEnd, expected.hasBareLineEnd);
        assert.equal(actual.rest, expected.rest);
        // A rejected message may have lost a CR after a dot, and an unterminated one is dropped anyway.
        if (expected.hasEnded && !expected.hasBareLineEnd) assert.equal(actual.message, expected.message);
      }),
      { numRuns: 5000, seed: 20261123 },
    );
  });

  it('without dot-stuffing (BDAT) changes nothing and detects every bare line ending (property)', async () => {
    await fc.assert(
      fc.property(text, fc.nat(30), (whole, cut) => {
        const reader = new BodyReader(false);
        const parts = [whole.slice(0, cut), whole.slice(cut)].map((part) =>
          reader.read(Buffer.from(part, 'latin1')),
        );
        reader.finish();
        assert.equal(Buffer.concat(parts.flatMap(({ chunks }) => chunks)).toString('latin1'), whole);
        assert.equal(reader.hasBareLineEnd, /\r(?!\n)|(?<!\r)\n/.test(whole));
      }),
      { numRuns: 2000, seed: 20261123 },
    );
  });
});

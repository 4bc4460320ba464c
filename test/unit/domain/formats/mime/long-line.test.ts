/** Detecting lines that relays would break, however the message is chunked. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { hasLongLine } from '#domain/formats/mime/long-line.ts';

const line = (length: number, end = '\r\n'): string => 'x'.repeat(length) + end;
const CASES: readonly [description: string, message: string, isLong: boolean][] = [
  ['an empty message', '', false],
  ['a line of 998 characters', line(998), false],
  ['two lines of 998 characters', line(998) + line(0) + line(998), false],
  ['an unterminated line of 998 characters', line(998, ''), false],
  ['a line of 999 characters', line(999), true],
  ['an unterminated line of 999 characters', line(999, ''), true],
  ['a line of 999 characters among short ones', `${line(10).repeat(300)}${line(999)}${line(3)}`, true],
  ['a last line of 5,000 characters', `${line(997).repeat(5)}${line(5000)}`, true],
  ['many short lines', line(5).repeat(2000), false],
];

describe('a long line', () => {
  for (const [description, message, isLong] of CASES)
    it(`${isLong ? 'is' : 'is not'} found in ${description}`, () => {
      const bytes = Buffer.from(message);
      for (const size of [1, 7, 998, 999, 1000, 1001, 4096, 100_000]) {
        const pieces: Uint8Array[] = [];
        for (let offset = 0; offset < bytes.length; offset += size)
          pieces.push(bytes.subarray(offset, offset + size));
        assert.equal(hasLongLine(pieces), isLong, `in pieces of ${size}`);
      }
    });
});

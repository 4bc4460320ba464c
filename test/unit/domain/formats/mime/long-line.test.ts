/** Detecting lines that relays would break, however the message is chunked. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { hasLongLine } from '#domain/formats/mime/long-line.ts';

const line = (length: number, end = '\r\n'): string => 'x'.repeat(length) + end;
const MAILS: readonly [string, boolean][] = [
  ['', false],
  [line(998), false],
  [line(998) + line(0) + line(998), false],
  [line(998, ''), false],
  [line(999), true],
  [line(999, ''), true],
  [`${line(10).repeat(300)}${line(999)}${line(3)}`, true],
  [`${line(997).repeat(5)}${line(5000)}`, true],
  [line(5).repeat(2000), false],
];

describe('a long line', () => {
  for (const [mail, isLong] of MAILS)
    it(`${isLong ? 'is' : 'is not'} found in ${mail.length} bytes`, () => {
      const bytes = Buffer.from(mail);
      for (const size of [1, 7, 998, 999, 1000, 1001, 4096, 100_000]) {
        const pieces: Uint8Array[] = [];
        for (let offset = 0; offset < bytes.length; offset += size)
          pieces.push(bytes.subarray(offset, offset + size));
        assert.equal(hasLongLine(pieces), isLong, `in pieces of ${size}`);
      }
    });
});

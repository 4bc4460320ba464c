/** Detecting content that would not pass through a relay unchanged. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { inspectForTransport, isSevenBit } from '#domain/formats/mime/findings.ts';
import { lineEndsToCrlf } from '#domain/formats/mime/line-ends.ts';
import { inChunks, joinBytes } from '#test/support/domain/formats/mime/fixture.ts';

/** A simple reference implementation that works on the whole text. */
function referenceFindings(text: string) {
  const lines = text.split(/\r?\n/);
  return {
    sizeBytes: text.length,
    highOctets: (text.match(/[\u0080-\u00ff]/g) ?? []).length,
    hasNul: text.includes('\0'),
    hasBareLineEnd: /\r(?!\n)|(?<!\r)\n/.test(text),
    hasLongLine: lines.some((line) => line.replaceAll('\r', '').length > 998),
    hasFromLine: lines.some((line) => line.replaceAll('\r', '').startsWith('From ')),
    hasTrailingSpace: /[ \t](\r?\n|$)/.test(text),
  };
}

describe('transport findings', () => {
  it('match the reference implementation, however the bytes are chunked', async () => {
    const unit = fc.constantFrom(
      '\r\n',
      '\r\n',
      '\n',
      '\r',
      'From ',
      'Fro',
      'm ',
      ' ',
      '\t',
      'a',
      'x'.repeat(500),
      '\u0000',
      '\u00fc',
      '\u007f',
    );
    await fc.assert(
      fc.property(fc.array(unit, { maxLength: 25 }), fc.integer({ min: 1, max: 600 }), (parts, size) => {
        const text = parts.join('');
        assert.deepEqual(
          inspectForTransport(inChunks(Buffer.from(text, 'latin1'), size).chunks()),
          referenceFindings(text),
        );
      }),
      { seed: 7, numRuns: 5_000 },
    );
  });
  it('match the reference implementation for any byte at any offset', () => {
    const plain = Buffer.from('From: a line\r\nof some length, and\r\n\r\nmore\r\n');
    for (let offset = 0; offset < plain.length; offset++) {
      for (let byte = 0; byte < 256; byte++) {
        const bytes = Buffer.from(plain).fill(byte, offset, offset + 1);
        const text = bytes.toString('latin1');
        assert.deepEqual(inspectForTransport([bytes]), referenceFindings(text));
        assert.equal(
          joinBytes(lineEndsToCrlf([bytes])).toString('latin1'),
          text.replace(/\r\n?|\n/g, '\r\n'),
        );
      }
    }
  });

  it('report a line only if it is longer than 998 characters', () => {
    for (const length of [997, 998, 999])
      assert.equal(
        inspectForTransport([Buffer.from(`a\r\n${'x'.repeat(length)}\r\nb\r\n`)]).hasLongLine,
        length > 998,
      );
  });
  it('identify 7bit data (RFC 2045 §2.7)', () => {
    assert.equal(isSevenBit(inspectForTransport([Buffer.from(`${'x'.repeat(998)}\r\n`)])), true);
    for (const text of [`${'x'.repeat(999)}\r\n`, 'ü', 'a\nb', 'a\rb', 'a\u0000', 'a\r']) {
      assert.equal(isSevenBit(inspectForTransport([Buffer.from(text)])), false, text.slice(0, 5));
    }
  });
});

describe('the conversion to CRLF', () => {
  it('repairs bare line endings and changes nothing else', async () => {
    const text = fc.string({ unit: fc.constantFrom('a', 'words', '\r', '\n', '\r\n'), maxLength: 40 });
    await fc.assert(
      fc.property(text, fc.integer({ min: 1, max: 30 }), (value, size) => {
        const repaired = joinBytes(lineEndsToCrlf(inChunks(Buffer.from(value), size).chunks())).toString();
        assert.equal(repaired, value.replace(/\r\n|\r|\n/g, '\r\n'));
      }),
      { seed: 8, numRuns: 3_000 },
    );
    const large = 'a\r\nb\n'.repeat(70_000);
    assert.equal(joinBytes(lineEndsToCrlf([Buffer.from(large)])).toString(), 'a\r\nb\r\n'.repeat(70_000));
  });
});

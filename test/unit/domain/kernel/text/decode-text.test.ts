/** Text files as Notepad, PowerShell, Excel and old editors write them. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { decodeText } from '#domain/kernel/text/decode-text.ts';

const TEXT = 'name: Gehälter\r\ncost: 5 €\r\nwho: Łukasz 王\r\n';
const bigEndian = (text: string): Buffer => Buffer.from(text, 'utf16le').swap16();
const refusedLine = (bytes: Uint8Array): number => {
  const result = decodeText(bytes);
  assert.ok(result.kind === 'refused');
  assert.match(result.reason, /save it as UTF-8/);
  return result.line;
};

describe('a text file', () => {
  it('is read as UTF-8 and UTF-16, with and without a byte-order mark', () => {
    const forms = [
      [Buffer.from(TEXT), 'utf-8'],
      [Buffer.from(`\ufeff${TEXT}`), 'utf-8'],
      [Buffer.from(TEXT, 'utf16le'), 'utf-16le'],
      [Buffer.from(`\ufeff${TEXT}`, 'utf16le'), 'utf-16le'],
      [bigEndian(TEXT), 'utf-16be'],
      [bigEndian(`\ufeff${TEXT}`), 'utf-16be'],
    ] as const;
    for (const [bytes, encoding] of forms)
      assert.deepEqual(decodeText(bytes), { kind: 'text', text: TEXT, encoding });
  });

  it('may be empty, a single letter or only a byte-order mark', () => {
    assert.deepEqual(decodeText(new Uint8Array()), { kind: 'text', text: '', encoding: 'utf-8' });
    assert.deepEqual(decodeText(Buffer.from('a\0')), { kind: 'text', text: 'a', encoding: 'utf-16le' });
    assert.deepEqual(decodeText(Buffer.from([0xff, 0xfe])), { kind: 'text', text: '', encoding: 'utf-16le' });
  });

  it('is rejected if it is an old or new Excel workbook, with advice on what to do', () => {
    for (const signature of ['504b030414000600', 'd0cf11e0a1b11ae1']) {
      const result = decodeText(Buffer.from(`${signature}00000a`, 'hex'));
      assert.ok(result.kind === 'refused');
      assert.match(result.reason, /office document.*CSV UTF-8/);
    }
  });

  it('in a legacy code page is rejected with the line number instead of being misread', () => {
    assert.equal(refusedLine(Buffer.from('a: 1\r\nb: 2\r\nname: Gehälter\r\n', 'latin1')), 3);
    assert.equal(refusedLine(Buffer.from('a\rb\rGehälter', 'latin1')), 3);
    assert.equal(refusedLine(Buffer.from([0x35, 0x20, 0x80])), 1); // "5 €" in Windows-1252
  });

  it('with mixed encodings is rejected with the line where the second begins', () => {
    // PowerShell 5 appends UTF-16 to any file; cmd's `echo … >> file` appends one byte per letter.
    assert.equal(refusedLine(Buffer.concat([Buffer.from('ab: 1\n'), Buffer.from('b: 2\n', 'utf16le')])), 2);
    const marked = Buffer.from('\ufeffa: 1\r\n', 'utf16le');
    for (const added of ['b: 2\r\n', 'bc: 2\r\n', 'b: 2\r\nc: 34\r\n'])
      assert.equal(refusedLine(Buffer.concat([marked, Buffer.from(added)])), 2);
  });

  it('is rejected if it is binary or UTF-32', () => {
    assert.equal(refusedLine(Buffer.from('PK\x03\x04\0\0\0\0\0\0', 'latin1')), 1);
    assert.equal(refusedLine(Buffer.from([0xff, 0xfe, 0, 0, 0x61, 0, 0, 0])), 1);
  });

  it('round-trips any text saved as UTF-8', async () => {
    const line = fc.string({ unit: 'binary' }).filter((s) => !/[\0\ufeff]/.test(s));
    await fc.assert(
      fc.property(line, (text) => {
        assert.deepEqual(decodeText(Buffer.from(text)), { kind: 'text', text, encoding: 'utf-8' });
      }),
      { seed: 1 },
    );
  });
});

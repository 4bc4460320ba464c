/** The text of WMF files. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { readMetafileText } from '#node/formats/pictures/metafile.ts';

const uint16s = (...values: number[]): Buffer => Buffer.from(Uint16Array.from(values).buffer);
const padToEven = (text: string): Buffer => Buffer.from(text.length % 2 ? `${text}\0` : text, 'latin1');

function record(type: number, ...parameters: Buffer[]): Buffer {
  const content = Buffer.concat(parameters);
  return Buffer.concat([uint16s(3 + content.length / 2, 0, type), content]);
}

const textOut = (y: number, text: string): Buffer =>
  record(0x0521, uint16s(text.length), padToEven(text), uint16s(y, 7));
const extTextOut = (y: number, text: string, options = 0, rectangle: number[] = []): Buffer =>
  record(0x0a32, uint16s(y, 9, text.length, options, ...rectangle), padToEven(text));

const PLACEABLE_HEADER = uint16s(0xcdd7, 0x9ac6, 0, 0, 0, 100, 100, 96, 0, 0, 0);
const HEADER = uint16s(1, 9, 0x0300, 0, 0, 0, 0, 0, 0);
const TABLE = Buffer.concat([
  HEADER,
  record(0x041b, uint16s(1, 2, 3, 4)),
  textOut(10, 'Ren\xe9e'),
  extTextOut(10, '', 0x02, [1, 2, 3, 4]),
  extTextOut(10, '401 023 2137', 0x04, [1, 2, 3, 4]),
  extTextOut(30, 'O\x92Neill'),
  extTextOut(30, 'no rectangle', 0x02),
  extTextOut(30, 'glyphs', 0x10),
  record(0),
]);
const TEXT = '\nRenée\t401 023 2137\nO’Neill\tno rectangle\n';

describe('the text of a WMF file', () => {
  it('is read in rows and cells, with or without the placeable header', () => {
    assert.equal(readMetafileText(TABLE), TEXT);
    assert.equal(readMetafileText(Buffer.concat([PLACEABLE_HEADER, TABLE])), TEXT);
  });

  it('is read up to where the file is cut off', () => {
    const firstTextEnd = 46;
    for (let length = 0; length < TABLE.length; length += 1)
      assert.equal(
        readMetafileText(TABLE.subarray(0, length)).includes('Renée'),
        length >= firstTextEnd,
        `${length}`,
      );
  });

  it('stays within its record, and skips empty records', () => {
    const overlong = record(0x0a32, uint16s(1, 1, 0xffff, 0), padToEven('ab'));
    const file = Buffer.concat([HEADER, Buffer.alloc(12), overlong, textOut(2, 'cd')]);
    assert.equal(readMetafileText(file), '\nab\ncd\n');
  });
});

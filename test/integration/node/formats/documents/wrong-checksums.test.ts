/** A wrong checksum or count is reported, and hides nothing from content rules or the virus scanner. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { gzipSync } from 'node:zlib';
import { readWithinLimits } from '#test/support/node/formats/documents/read-within-limits.ts';
import { zip } from '#test/support/node/formats/documents/zip.ts';
import { pack } from './pack.ts';

const TEXT = Buffer.from('strictly confidential\n');
const ZIP = zip({ 'a.txt': Buffer.from('other'), 'b.txt': TEXT });
const DOCX = zip({
  '[Content_Types].xml': Buffer.from('<Types/>'),
  'word/document.xml': Buffer.from(`<w:document><w:p><w:t>${TEXT}</w:t></w:p></w:document>`),
});

/** A negative offset counts from the end. */
function invertByte(file: Buffer, offset: number): Buffer {
  const copy = Buffer.from(file);
  copy.subarray(offset)[0]! ^= 0xff;
  return copy;
}

function withEntryCount(file: Buffer, count: number): Buffer {
  const copy = Buffer.from(file);
  for (const offset of [14, 12]) copy.writeUInt16LE(count, copy.length - offset);
  return copy;
}

const withWrongCrc = (file: Buffer): Buffer => invertByte(file, file.lastIndexOf('PK\x01\x02') + 16);

const FILES: Readonly<Record<string, () => Buffer>> = {
  'xz header checksum': () => invertByte(pack('xz -0', TEXT), 8),
  'xz block checksum': () => invertByte(pack('xz -0', TEXT), -21),
  'bzip2 block checksum': () => invertByte(pack('bzip2', TEXT), 10),
  'bzip2 stream checksum': () => invertByte(pack('bzip2', TEXT), -2),
  'gzip checksum': () => invertByte(gzipSync(TEXT), -8),
  'gzip size': () => invertByte(gzipSync(TEXT), -4),
  'checksum in an earlier gzip member': () => Buffer.concat([invertByte(gzipSync('a '), -8), gzipSync(TEXT)]),
  'checksum in a gzip file with a name': () => invertByte(pack('7z -tgzip', TEXT), -8),
  '7z header checksum': () => invertByte(pack('7z -mx=0', TEXT), 28),
  '7z file checksum': () => pack('7z -mx=0', TEXT).fill('S', 32, 33),
  'ZIP checksum': () => withWrongCrc(ZIP),
  'ZIP count of zero': () => withEntryCount(ZIP, 0),
  'ZIP count that is too low': () => withEntryCount(ZIP, 1),
  'ZIP count that is too high': () => withEntryCount(ZIP, 30_000),
  'Word checksum': () => withWrongCrc(DOCX),
  'Word entry count': () => withEntryCount(DOCX, 1),
};

describe('a file is both read and reported as damaged', () => {
  for (const [fault, createFile] of Object.entries(FILES))
    it(`with a wrong ${fault}`, async () => {
      const file = createFile();
      const { text, causes } = await readWithinLimits(file);
      assert.match(text, /confidential/);
      assert.deepEqual(causes, ['damaged']);
      assert.deepEqual((await readWithinLimits(file, true)).causes, ['damaged']);
    });
});

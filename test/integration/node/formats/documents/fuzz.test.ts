/** Feeds mutated archives to their readers: they keep to their limits, and a damaged archive never counts as read. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { crc32, gzipSync } from 'node:zlib';
import { BINARY_MUTATORS, fuzz, fuzzSeed, toTokens } from '#test/support/fault/mutation.ts';
import {
  assertReadOrReported,
  readWithinLimits,
} from '#test/support/node/formats/documents/read-within-limits.ts';
import { pack } from './pack.ts';

const SEED = fuzzSeed(1952);
const MARKER = 'NL91 ABNA 0417 1643 00';
const FILLER = Array.from({ length: 40 }, (_, i) => `${i ** 3}${'.'.repeat(i % 9)}\n`).join('');
const LETTER = Buffer.from(`${FILLER}${MARKER}\n`);
const FIRST_MEMBER = gzipSync(FILLER);
/** Anything shorter has lost its signature, and is plain text. */
const SIGNATURE_BYTES = 10;
const TOKENS = toTokens('PK\x01\x02', 'PK\x03\x04', 'PK\x05\x06', '/', '0', '7', '\x17', '\x21');

const folder = mkdtempSync(join(tmpdir(), 'archives-'));
after(() => rmSync(folder, { recursive: true }));

/** The marker is in the last of the files. */
function archive(name: string, program: string, ...options: string[]): Buffer {
  writeFileSync(join(folder, 'a.txt'), FILLER);
  writeFileSync(join(folder, 'b.txt'), LETTER);
  for (const file of ['a.txt', 'b.txt']) utimesSync(join(folder, file), 0, 1e9); // So that a seed repeats its run.
  rmSync(join(folder, name), { force: true });
  execFileSync(program, [...options, name, 'a.txt', 'b.txt'], { cwd: folder });
  return readFileSync(join(folder, name));
}

const sevenZip = (...options: string[]): Buffer => archive('files.7z', '7z', 'a', ...options);

const CHECKSUMMED: Readonly<Record<string, () => Buffer[]>> = {
  ZIP: () =>
    [['-X'], ['-X', '-0'], ['-X', '-fz'], ['-X', '-fd']].map((options) =>
      archive('files.zip', 'zip', ...options),
    ),
  gzip: () => [gzipSync(LETTER), Buffer.concat([FIRST_MEMBER, gzipSync(LETTER)])],
  bzip2: () => [pack('bzip2 -1', LETTER)],
  xz: () =>
    ['xz -1', 'xz -0 --check=crc32', 'xz -0 --check=sha256 --block-size=200'].map((command) =>
      pack(command, LETTER),
    ),
  '7z': () => [sevenZip(), sevenZip('-m0=LZMA:lc=1:lp=2:pb=0', '-ms=off'), sevenZip('-mx=0', '-mhc=off')],
};

const RUNS = Object.keys(CHECKSUMMED).length + 2;
const OPTIONS = { cases: 300, share: 1 / RUNS, seed: SEED, tokens: TOKENS, mutators: BINARY_MUTATORS };

async function assertIntact(corpus: readonly Buffer[]): Promise<void> {
  for (const file of corpus) {
    const { text, causes } = await readWithinLimits(file);
    assert.equal(text.includes(MARKER), true);
    assert.deepEqual(causes, []);
  }
}

describe(`a mutated archive, seed ${SEED}`, () => {
  for (const [format, createCorpus] of Object.entries(CHECKSUMMED))
    it(`in ${format} is read or reported`, async () => {
      const corpus = createCorpus();
      await assertIntact(corpus);
      async function feed(input: Buffer): Promise<void> {
        const reading = await readWithinLimits(input);
        // The first of two gzip members is a whole file.
        if (input.length >= SIGNATURE_BYTES && !input.equals(FIRST_MEMBER))
          assertReadOrReported(reading, MARKER);
      }
      await fuzz({ ...OPTIONS, corpus, feed });
    });

  it('in tar, whose content has no checksum, is read or reported as long as it still contains the text', async () => {
    const corpus = ['gnu', 'ustar', 'v7'].map((format) =>
      archive('files.tar', 'tar', `--format=${format}`, '--blocking-factor=1', '-cf'),
    );
    await assertIntact(corpus);
    async function feed(input: Buffer): Promise<void> {
      const reading = await readWithinLimits(input);
      if (input.includes(MARKER)) assertReadOrReported(reading, MARKER);
    }
    await fuzz({ ...OPTIONS, corpus, feed });
  });

  it('in tar is reported if a header is damaged, or if text follows the end of a file', async () => {
    const file = archive('files.tar', 'tar', '--format=ustar', '-cf');
    const textEnd = file.indexOf(MARKER) + MARKER.length + 1;
    for (const offset of [0, textEnd]) {
      const { causes } = await readWithinLimits(Buffer.from(file).fill('x', offset, offset + 1));
      assert.deepEqual(causes, ['damaged']);
    }
  });

  it('in tar yields the whole of a long path', async () => {
    const path = `patients/${'long-name-'.repeat(9)}/b.txt`;
    for (const format of ['ustar', 'gnu', 'pax']) {
      const file = archive('files.tar', 'tar', `--format=${format}`, `--transform=s,b.txt,${path},`, '-cf');
      const { text, causes } = await readWithinLimits(file);
      assert.equal(text.includes(path), true, format);
      assert.deepEqual(causes, [], format);
    }
  });

  it('in 7z is read within the limits even if its mutated header has a matching checksum', async () => {
    const corpus = [sevenZip('-mhc=off'), sevenZip('-mhc=off', '-m0=LZMA', '-ms=off')];
    await assertIntact(corpus);
    async function feed(input: Buffer): Promise<void> {
      // The start header is 32 bytes long, with the offset of the main header at 12 and its CRC at 28.
      if (input.length >= 32) input.writeUInt32LE(crc32(input.subarray(32 + input.readUInt32LE(12))), 28);
      await readWithinLimits(input);
    }
    await fuzz({ ...OPTIONS, corpus, feed });
  });
});

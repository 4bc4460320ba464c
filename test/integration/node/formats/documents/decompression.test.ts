/** Our decoders read what xz, bzip2 and 7-Zip write, and keep to their limit when it is damaged. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { crc32 } from 'node:zlib';
import * as fc from 'fast-check';
import { readDocument } from '#node/formats/documents/read-document.ts';

const noise = (outputLength: number): Buffer => createHash('shake128', { outputLength }).digest();
const TEXT = Buffer.from(Array.from({ length: 9000 }, (_, i) => `${i ** 3}${'.'.repeat(i % 9)}\n`).join(''));
/** The mixture makes LZMA2 alternate between stored and compressed chunks, and spans several blocks. */
const CONTENTS = [Buffer.of(0), Buffer.alloc(2_200_000, 0xff), Buffer.concat([TEXT, noise(140_000), TEXT])];
const COMMANDS = [
  'xz -1',
  'xz -0 --check=sha256 --block-size=100000 --threads=2',
  'xz --check=none --lzma2=dict=64KiB,lc=0,lp=4,pb=4',
  'bzip2 -1',
  'bzip2 -9',
  '7z -m0=LZMA2:d=1m',
  '7z -m0=LZMA:d=1m:lc=8:lp=1:pb=0',
];

function pack(command: string, input: Buffer): Buffer {
  const [program = '', ...options] = command.split(' ');
  if (program !== '7z') return execFileSync(program, options, { input });
  const cwd = mkdtempSync(join(tmpdir(), 'decompression-'));
  try {
    execFileSync(program, ['a', '-sifile', ...options, 'packed.7z'], { input, cwd });
    return readFileSync(join(cwd, 'packed.7z'));
  } finally {
    rmSync(cwd, { recursive: true });
  }
}

async function unpack(packed: Buffer, unpackedBytes: number): Promise<{ content: Buffer; causes: string[] }> {
  const files: Uint8Array[] = [];
  const causes: string[] = [];
  await readDocument(
    packed,
    { unpackedBytes, files: 100, characters: 10_000, depthMax: 3 },
    {
      text() {},
      message() {},
      reportUnreadable: (cause) => causes.push(cause),
      file(_type, depth, bytes) {
        if (depth > 0) files.push(bytes);
        return depth === 0;
      },
    },
  );
  return { content: Buffer.concat(files), causes };
}

/** Otherwise no damaged 7z header would reach the parser. */
function repairHeaderChecksum(packed: Buffer): void {
  packed.writeUInt32LE(crc32(packed.subarray(32 + packed.readUInt32LE(12))), 28);
}

const SIGNATURE_BYTES = 10;

for (const command of COMMANDS)
  describe(command, () => {
    const sample = TEXT.subarray(0, 600);

    it('is unpacked byte for byte', async () => {
      for (const original of CONTENTS) {
        const { content, causes } = await unpack(pack(command, original), 3_000_000);
        assert.deepEqual(causes, []);
        assert.ok(content.equals(original), `${original.length} bytes`);
      }
    });

    it('is reported wherever it is truncated', async () => {
      const packed = pack(command, sample);
      for (let length = SIGNATURE_BYTES; length < packed.length; length += 1)
        assert.notDeepEqual((await unpack(packed.subarray(0, length), 1000)).causes, [], `${length} bytes`);
    });

    it('ends within the limit if it is damaged', async () => {
      const packed = pack(command, sample);
      const edit = fc.tuple(fc.integer({ min: SIGNATURE_BYTES, max: packed.length - 1 }), fc.nat(255));
      const property = fc.asyncProperty(fc.array(edit, { minLength: 1, maxLength: 3 }), async (edits) => {
        const damaged = Buffer.from(packed);
        for (const [at, byte] of edits) damaged[at] = byte;
        if (command.startsWith('7z')) repairHeaderChecksum(damaged);
        const { content, causes } = await unpack(damaged, sample.length);
        assert.ok(content.length <= sample.length);
        assert.ok(content.length > 0 || causes.length > 0, 'nothing was read or reported');
      });
      await fc.assert(property, { seed: 1, numRuns: 300 });
    });
  });

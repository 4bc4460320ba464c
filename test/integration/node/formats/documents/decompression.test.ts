/** Our decoders read what xz, bzip2 and 7-Zip write, and report it if it is truncated or damaged. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { describe, it } from 'node:test';
import { readDocument } from '#node/formats/documents/read-document.ts';
import { pack } from './pack.ts';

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

const SIGNATURE_BYTES = 10;

for (const command of COMMANDS)
  describe(`the output of "${command}"`, () => {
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

    if (!command.includes('--check=none'))
      it('is never unpacked to other bytes if one bit is changed', async () => {
        const packed = pack(command, sample);
        for (let offset = SIGNATURE_BYTES; offset < packed.length; offset += 1) {
          const { content, causes } = await unpack(
            Buffer.from(packed).fill(packed[offset]! ^ 1, offset, offset + 1),
            1000,
          );
          assert.ok(causes.length > 0 || content.equals(sample), `byte ${offset}`);
        }
      });
  });

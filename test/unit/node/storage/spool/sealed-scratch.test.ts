/** Scratch storage for plaintext: random access, no named file and nothing readable on disk. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, readlinkSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import * as fc from 'fast-check';
import { createSealedScratch } from '#node/storage/spool/sealed-scratch.ts';

const MIB = 1024 * 1024;
let folder: string;
before(() => {
  folder = mkdtempSync(join(tmpdir(), 'sealgate-scratch-'));
});
after(() => rmSync(folder, { recursive: true, force: true }));

/** This process's open files in the folder, unlinked or not. */
function openFiles(): string[] {
  return readdirSync('/proc/self/fd').filter((fd) => {
    try {
      return readlinkSync(`/proc/self/fd/${fd}`).startsWith(folder);
    } catch {
      return false;
    }
  });
}

describe('a sealed scratch file', () => {
  it('returns any range, small or large (property)', async () => {
    await fc.assert(
      fc.property(
        fc.oneof(fc.nat(200), fc.nat(MIB), fc.integer({ min: MIB - 5, max: MIB + 200_000 })),
        fc.integer({ min: 1, max: 300_000 }),
        fc.array(fc.tuple(fc.nat(5 * MIB), fc.nat(5 * MIB)), { minLength: 1, maxLength: 8 }),
        (sizeBytes, pieceBytes, ranges) => {
          const content = randomBytes(sizeBytes);
          const scratch = createSealedScratch(folder);
          for (let offset = 0; offset < sizeBytes; offset += pieceBytes) {
            const piece = Buffer.from(content.subarray(offset, offset + pieceBytes));
            scratch.write(piece);
            piece.fill(0); // The writer may reuse its buffer.
          }
          const octets = scratch.octets();
          assert.equal(octets.sizeBytes, sizeBytes);
          assert.ok(Buffer.concat([...octets.chunks()]).equals(content));
          for (const range of ranges) {
            const [start, end] = range.map((offset) => offset % (sizeBytes + 1)).sort((a, b) => a - b) as [
              number,
              number,
            ];
            assert.ok(content.subarray(start, end).equals(octets.slice(start, end)));
            assert.ok(Buffer.concat([...octets.chunks(start, end)]).equals(content.subarray(start, end)));
          }
          scratch.close();
        },
      ),
      { numRuns: 25, seed: 20261123 },
    );
    assert.deepEqual(openFiles(), []);
  });

  it('frees its memory when it is closed, after which reading throws', () => {
    const scratch = createSealedScratch(folder);
    scratch.write(Buffer.alloc(MIB, 'x'));
    const octets = scratch.octets();
    const [first] = octets.chunks();
    scratch.close();
    assert.equal(first?.length, 0);
    assert.throws(() => [...octets.chunks()], TypeError);
  });

  it('moves 3 MiB to disk by default, but keeps them in memory with a higher limit', () => {
    const scratches = [
      createSealedScratch(folder),
      createSealedScratch(folder),
      createSealedScratch(folder, 4 * MIB),
    ];
    for (const scratch of scratches) scratch.write(Buffer.alloc(3 * MIB));
    const fileCount = openFiles().length;
    for (const scratch of scratches) scratch.close();
    assert.equal(fileCount, 2);
  });

  it('fails after it is closed, rather than read another file', () => {
    const closed = createSealedScratch(folder);
    const next = createSealedScratch(folder);
    closed.write(Buffer.alloc(2 * MIB));
    const octets = closed.octets();
    closed.close();
    next.write(Buffer.alloc(2 * MIB));
    assert.throws(() => octets.slice(0, 100), RangeError);
    next.close();
  });

  it('has no name on disk, and its file reveals nothing', () => {
    const scratch = createSealedScratch(folder);
    scratch.write(Buffer.from('canary '.repeat(700_000)));
    scratch.octets();
    assert.deepEqual(readdirSync(folder), []);
    const [fd] = openFiles();
    const raw = readFileSync(`/proc/self/fd/${fd}`);
    assert.equal(raw.length, 4_900_000);
    assert.ok(!raw.includes('canary'));
    scratch.close();
    assert.deepEqual(openFiles(), []);
  });

  it('is closed with its last reference, even if it was abandoned, and never while it is being read', async () => {
    setFlagsFromString('--expose_gc');
    const collect = runInNewContext('gc') as () => void;
    const startReading = (): Iterator<Uint8Array> => {
      const scratch = createSealedScratch(folder);
      scratch.write(Buffer.alloc(5 * MIB, 'x'));
      return scratch.octets().chunks()[Symbol.iterator]();
    };
    let reader: Iterator<Uint8Array> | null = startReading();
    reader.next();
    createSealedScratch(folder).write(Buffer.alloc(5 * MIB)); // Abandoned halfway, as after an exception.
    const collectUntilOpenFiles = async (count: number): Promise<void> => {
      for (let i = 0; i < 100 && openFiles().length > count; i++) {
        collect();
        await new Promise((resolve) => setImmediate(resolve));
      }
      assert.equal(openFiles().length, count);
    };
    await collectUntilOpenFiles(1);
    assert.equal(reader.next().value?.[0], 'x'.charCodeAt(0));
    reader = null;
    await collectUntilOpenFiles(0);
  });
});

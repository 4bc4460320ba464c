/** Sealed files: only the key holder can read the spool, and any modification is detected. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { closeSync, mkdtempSync, openSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import * as fc from 'fast-check';
import {
  importBoxPrivateKey,
  newBoxKey,
  openWithPrivateKey,
  sealToPublicKey,
} from '#node/storage/spool/sealed-box.ts';
import {
  CHUNK_BYTES,
  FILE_STEP_BYTES,
  type OpenedFile,
  openSealedFile,
  SealedFileError,
  Sealer,
} from '#node/storage/spool/sealed-file.ts';
import { writeChunksSync } from '#node/storage/spool/write-chunks.ts';

const key = newBoxKey();
const privateKey = importBoxPrivateKey(key.privateKey);
const openBox = async (box: Uint8Array): Promise<Uint8Array> => openWithPrivateKey(privateKey, box);

let folder: string;
before(() => {
  folder = mkdtempSync(join(tmpdir(), 'sealgate-sealed-'));
});
after(() => rmSync(folder, { recursive: true, force: true }));

function sealStreaming(header: object, pieces: readonly Uint8Array[]): Buffer {
  const sealer = new Sealer(key.publicKey);
  const out = sealer.begin(header);
  for (const piece of pieces) out.push(...sealer.push(piece));
  return Buffer.concat([...out, ...sealer.end()]);
}

function sealWithLateHeader(header: object, headerBytesMax: number, pieces: readonly Uint8Array[]): Buffer {
  const sealer = new Sealer(key.publicKey);
  const offset = sealer.beginWithoutHeader(headerBytesMax);
  const out: Buffer[] = [];
  for (const piece of pieces) out.push(...sealer.push(piece));
  out.push(...sealer.end());
  const front = Buffer.concat(sealer.sealHeader(header));
  assert.equal(front.length, offset);
  return Buffer.concat([front, ...out]);
}

async function openSealed<H>(bytes: Uint8Array): Promise<OpenedFile<H>> {
  const path = join(folder, 'message.sgf');
  writeFileSync(path, bytes);
  return openSealedFile<H>(path, openBox);
}

/** The next `openSealed` then creates a new file instead of overwriting this one. */
function unlinkCurrent<F>(file: F): F {
  rmSync(join(folder, 'message.sgf'));
  return file;
}

const sealWithShortLateHeader = (header: object, pieces: readonly Uint8Array[]): Buffer =>
  sealWithLateHeader(header, 100, pieces);

function sealAtOnce(header: object, pieces: readonly Uint8Array[]): Buffer {
  const file = Buffer.concat(new Sealer(key.publicKey).sealAll(header, pieces));
  assert.equal(file.length % FILE_STEP_BYTES, 0);
  return file;
}

describe('a sealed box', () => {
  it('opens only with its key, and only if it is unmodified', () => {
    const box = sealToPublicKey(key.publicKey, Buffer.from('secret'));
    assert.equal(openWithPrivateKey(privateKey, box).toString(), 'secret');
    const other = importBoxPrivateKey(newBoxKey().privateKey);
    assert.throws(() => openWithPrivateKey(other, box));
    for (let i = 0; i < box.length; i += 1) {
      const changed = Buffer.from(box);
      changed[i]! ^= 0x40;
      assert.throws(() => openWithPrivateKey(privateKey, changed), `byte ${i}`);
    }
    for (let length = 0; length < box.length; length += 1) {
      assert.throws(() => openWithPrivateKey(privateKey, box.subarray(0, length)), `cut to ${length}`);
    }
  });

  it('differs each time, even if many are created at once', () => {
    const seal = (): Buffer => sealToPublicKey(key.publicKey, Buffer.from('secret'));
    const boxes = Array.from({ length: 600 }, seal);
    assert.equal(new Set(boxes.map((box) => box.subarray(48).toString('hex'))).size, 600);
    const ephemeral = new Set(boxes.map((box) => box.subarray(0, 32).toString('hex')));
    assert.ok(ephemeral.size >= 3, 'an ephemeral key serves a bounded number of boxes');
    for (const box of boxes) assert.equal(openWithPrivateKey(privateKey, box).toString(), 'secret');
    const fromNewAgreements = Array.from({ length: 100 }, () => {
      sealToPublicKey(newBoxKey().publicKey, Buffer.alloc(1)); // Another recipient in between forces a new key agreement.
      return seal();
    });
    for (const box of [...fromNewAgreements, ...fromNewAgreements]) {
      assert.equal(openWithPrivateKey(privateKey, box).toString(), 'secret');
    }
  });

  it('is sealed to the right recipient when recipients alternate', () => {
    const other = newBoxKey();
    const boxes = [key, other, key, other].map((k) => sealToPublicKey(k.publicKey, Buffer.from('secret')));
    assert.equal(new Set(boxes.map((box) => box.toString('hex'))).size, 4);
    assert.equal(openWithPrivateKey(privateKey, boxes[2]!).toString(), 'secret');
    assert.equal(openWithPrivateKey(importBoxPrivateKey(other.privateKey), boxes[3]!).toString(), 'secret');
  });
});

describe('a sealed file', () => {
  it('returns any range, for any size and chunking of the input (property)', async () => {
    const sizes = fc.oneof(
      fc.nat(300),
      fc.integer({ min: CHUNK_BYTES - 40, max: CHUNK_BYTES + 40 }),
      fc.integer({ min: 2 * CHUNK_BYTES - 40, max: 3 * CHUNK_BYTES }),
    );
    const property = fc.property(
      sizes,
      fc.array(fc.nat(3 * CHUNK_BYTES), { maxLength: 6 }),
      fc.array(fc.tuple(fc.nat(3 * CHUNK_BYTES), fc.nat(3 * CHUNK_BYTES)), { maxLength: 6 }),
      fc.constantFrom(sealStreaming, sealWithShortLateHeader, sealAtOnce),
      async (sizeBytes, cuts, ranges, seal) => {
        const message = randomBytes(sizeBytes);
        const points = [0, ...cuts.map((cut) => cut % (sizeBytes + 1)).sort((a, b) => a - b), sizeBytes];
        const pieces = points.slice(1).map((end, i) => message.subarray(points[i], end));
        const header = { v: 1, text: 'Kopf ä' };
        const file = await openSealed(seal(header, pieces));
        try {
          assert.deepEqual(file.header, header);
          assert.equal(file.octets.sizeBytes, sizeBytes);
          assert.ok(Buffer.concat([...file.octets.chunks()]).equals(message));
          for (const range of ranges) {
            const [start, end] = range.map((offset) => offset % (sizeBytes + 1)).sort((a, b) => a - b) as [
              number,
              number,
            ];
            assert.ok(message.subarray(start, end).equals(file.octets.slice(start, end)));
          }
        } finally {
          file.close();
        }
      },
    );
    await fc.assert(property, { numRuns: 60, seed: 20261123 });
  });

  it('can be written with writeChunksSync, which leaves the input buffer intact', async () => {
    const message = randomBytes(3 * CHUNK_BYTES);
    const copy = Buffer.from(message);
    const sealer = new Sealer(key.publicKey);
    const path = join(folder, 'written.sgf');
    const fd = openSync(path, 'w');
    for (const pieces of [sealer.begin({}), sealer.push(message), [], sealer.end()])
      writeChunksSync(fd, pieces);
    closeSync(fd);
    const file = await openSealedFile(path, openBox);
    assert.ok(copy.equals(file.octets.slice(0, file.octets.sizeBytes)));
    assert.ok(copy.equals(message));
    file.close();
  });

  it('caches the plaintext of a medium file while memory is left, but never that of a large one', async () => {
    const medium = sealStreaming({}, [Buffer.alloc(63 * CHUNK_BYTES)]);
    const isCached = ({ octets }: OpenedFile<unknown>): boolean => {
      const first = [...octets.chunks()];
      const second = [...octets.chunks()];
      return first.every((piece, n) => piece.buffer === second[n]!.buffer);
    };
    const files: OpenedFile<unknown>[] = [];
    for (let n = 0; n < 3; n += 1) files.push(await openSealed(medium).then(unlinkCurrent));
    assert.ok(files.slice(0, 2).every(isCached));
    assert.equal(isCached(files[2]!), false, 'no memory is left for the third');
    for (const file of files) file.close();
    for (const [bytes, expected] of [
      [medium, true],
      [sealStreaming({}, [Buffer.alloc(65 * CHUNK_BYTES)]), false],
    ] as const) {
      const file = await openSealed(bytes);
      assert.equal(isCached(file), expected);
      file.close();
    }
  });

  it('rejects out-of-bounds ranges', async () => {
    const file = await openSealed(sealStreaming({}, [Buffer.from('mail')]));
    for (const [start, end] of [
      [-1, 2],
      [3, 5],
      [3, 2],
    ] as const) {
      assert.throws(() => file.octets.slice(start, end), RangeError);
    }
    file.close();
  });

  it('accepts a late header of several chunks, but not one that is too long', async () => {
    const header = { recipients: Array.from({ length: 5000 }, (_, i) => `recipient-${i}@example.org`) };
    const headerBytes = JSON.stringify(header).length;
    const message = randomBytes(200_000);
    const file = await openSealed(sealWithLateHeader(header, headerBytes, [message]));
    assert.deepEqual(file.header, header);
    assert.ok(Buffer.concat([...file.octets.chunks()]).equals(message));
    file.close();
    assert.throws(() => sealWithLateHeader(header, 1000, [message]), RangeError);
  });

  it('is detected as damaged after any modification, truncation, extension or swap of its chunks', async () => {
    const intact = sealStreaming({ v: 1 }, [randomBytes(3 * CHUNK_BYTES + 100)]);
    const stride = CHUNK_BYTES + 16; // A chunk and its authentication tag.
    const front = 102; // The offset of the first chunk.
    const readAll = async (bytes: Uint8Array): Promise<void> => {
      const file = await openSealed(bytes);
      try {
        for (const _ of file.octets.chunks());
      } finally {
        file.close();
      }
    };
    await readAll(intact);
    const damaged: [string, Buffer][] = [];
    for (const offset of [0, 5, 6, 50, front, front + 70_000, intact.length - 1]) {
      const changed = Buffer.from(intact);
      changed[offset]! ^= 1;
      damaged.push([`byte ${offset}`, changed]);
    }
    const lengths = [1, 3, 4, 12, 15, 16, 17, 100].map((less) => intact.length - less);
    for (const length of [0, 4, 60, front, front + 10, front + stride, front + 2 * stride + 4, ...lengths]) {
      damaged.push([`cut to ${length}`, intact.subarray(0, length)]);
    }
    damaged.push(['extended', Buffer.concat([intact, Buffer.alloc(1)])]);
    const chunk = (i: number): Buffer => intact.subarray(front + i * stride, front + (i + 1) * stride);
    damaged.push([
      'exchanged',
      Buffer.concat([intact.subarray(0, front), chunk(0), chunk(2), chunk(1), chunk(3)]),
    ]);
    damaged.push(['missing', Buffer.concat([intact.subarray(0, front), chunk(0), chunk(2), chunk(3)])]);
    for (const [name, bytes] of damaged) await assert.rejects(readAll(bytes), name);
    await assert.rejects(readAll(intact.subarray(0, intact.length - 100)), SealedFileError);
  });

  it('reveals nothing of the header or the message', () => {
    const bytes = sealStreaming({ sender: 'canary-header@example.org' }, [
      Buffer.from('canary-body '.repeat(10_000)),
    ]);
    assert.ok(!bytes.includes('canary'));
  });

  it('does not leave the file open when it cannot be read', async () => {
    const countDescriptors = (): number => readdirSync('/proc/self/fd').length;
    const count = countDescriptors();
    for (let i = 0; i < 5; i += 1) {
      await assert.rejects(openSealed(Buffer.from('SGF1')));
      await assert.rejects(openSealed(Buffer.alloc(500, 1)));
    }
    assert.equal(countDescriptors(), count);
  });
});

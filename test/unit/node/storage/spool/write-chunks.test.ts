/** Writes that the file system cuts short. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import type { FileHandle } from 'node:fs/promises';
import { describe, it } from 'node:test';
import { CHUNK_BYTES } from '#node/storage/spool/sealed-file.ts';
import { writeChunks } from '#node/storage/spool/write-chunks.ts';

const POSITION = 100;

describe('writing sealed chunks', () => {
  for (const bytesPerWrite of [1000, CHUNK_BYTES, CHUNK_BYTES + 1, CHUNK_BYTES + 16])
    it(`continues after writes of only ${bytesPerWrite} bytes`, async () => {
      const sealed = [CHUNK_BYTES, 16, CHUNK_BYTES, 16, 0, 16].map((bytes) => randomBytes(bytes));
      const expected = Buffer.concat([Buffer.alloc(POSITION), ...sealed]);
      const disk = Buffer.alloc(expected.length);
      const writev = async (pieces: Uint8Array[], position: number) => ({
        bytesWritten: Buffer.concat(pieces).copy(disk, position, 0, bytesPerWrite),
      });
      await writeChunks({ writev } as unknown as FileHandle, sealed, POSITION);
      assert.ok(disk.equals(expected));
    });
});

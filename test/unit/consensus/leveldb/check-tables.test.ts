/** Tests the integrity check for LevelDB files against files that LevelDB itself wrote. */
import assert from 'node:assert/strict';
import { readdir, readFile, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { ClassicLevel } from 'classic-level';
import * as fc from 'fast-check';
import { findTablesProblem, totalTableBytes } from '#consensus/leveldb/check-tables.ts';
import { crc32c } from '#consensus/leveldb/crc32c.ts';
import { listLiveTables } from '#consensus/leveldb/manifest.ts';
import { uncompressSnappy } from '#consensus/leveldb/snappy.ts';
import { findTableProblem } from '#consensus/leveldb/table.ts';
import { removeFolder, scratchFolder } from '#test/support/consensus/scratch-log.ts';

const SEED = 20_261_123;

/** A database with several generations of tables, some replaced by compactions. */
async function withTables(run: (folder: string) => Promise<void>): Promise<void> {
  const folder = await scratchFolder();
  try {
    for (let round = 0; round < 4; round++) {
      const db = new ClassicLevel(folder, { writeBufferSize: 64 * 1024, maxFileSize: 1024 * 1024 });
      for (let n = 0; n < 600; n++) {
        const key = `a long key that is much like the others/${(n * 7919) % 3000}/${'x'.repeat(n % 50)}`;
        await db.put(key, `${round} ${'value '.repeat(n % 60)} ${Math.sin(n)}`);
      }
      await db.compactRange('a', 'b');
      await db.close();
    }
    await run(folder);
  } finally {
    await removeFolder(folder);
  }
}

describe('the integrity check for LevelDB files', () => {
  it('computes the checksum (RFC 3720 B.4)', () => {
    assert.equal(crc32c(Buffer.alloc(32)), 0x8a9136aa);
    assert.equal(crc32c(Buffer.alloc(32, 0xff)), 0x62a8ab43);
    assert.equal(crc32c(Buffer.from(Array.from({ length: 32 }, (_, i) => i))), 0x46dd794e);
    assert.equal(crc32c(Buffer.from('x123456789y'), 1, 10), 0xe3069283);
  });

  it('accepts the tables that LevelDB wrote, and lists exactly those on disk as in use', () =>
    withTables(async (folder) => {
      assert.equal(await findTablesProblem(folder), '');
      const inUse = (await listLiveTables(folder))!.sort();
      const onDisk = (await readdir(folder)).filter((name) => name.endsWith('.ldb')).sort();
      assert.deepEqual(inUse, onDisk);
      assert.ok(inUse.length >= 1);
      assert.ok((await totalTableBytes(folder)) > 10_000);
    }));

  it('detects a flipped bit in a sample of the bytes of a table, and in each of its last 2,000', () =>
    withTables(async (folder) => {
      const [name] = (await listLiveTables(folder))!;
      const file = await readFile(join(folder, name!));
      const step = 77; // Coprime to every structure's size.
      for (let offset = 0; offset < file.length; offset += offset > file.length - 2000 ? 1 : step) {
        file[offset]! ^= 1 << (offset % 8);
        assert.notEqual(findTableProblem(file), '', `octet ${offset} of ${file.length}`);
        file[offset]! ^= 1 << (offset % 8);
      }
      assert.equal(findTableProblem(file), '');
    }));

  it('reports missing files', () =>
    withTables(async (folder) => {
      const [name] = (await listLiveTables(folder))!;
      await rename(join(folder, name!), join(folder, 'elsewhere'));
      assert.equal(await findTablesProblem(folder), `LevelDB file ${name}: is missing`);
      await rename(join(folder, 'CURRENT'), join(folder, 'elsewhere'));
      assert.equal(await findTablesProblem(folder), '', 'no database yet');
    }));

  it('survives arbitrary bytes (fuzz)', async () => {
    const bytes = fc.uint8Array({ maxLength: 300 });
    const footer = Buffer.from('57fb808b247547db', 'hex');
    await fc.assert(
      fc.property(bytes, (noise) => {
        assert.equal(typeof findTableProblem(Buffer.concat([noise, footer])), 'string');
        try {
          uncompressSnappy(noise);
        } catch (error) {
          assert.ok(error instanceof RangeError);
        }
      }),
      { seed: SEED, numRuns: 3000 },
    );
  });
});

/**
 * Spare files are reused only after a sync that began once they were spares. They are overwritten exactly, and their
 * number is bounded.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import {
  linkSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { FolderSync } from '#node/storage/spool/folder-sync.ts';
import { createFileRecycler, type FileRecycler, SpareFiles } from '#node/storage/spool/spare-files.ts';
import { writeWithDsync } from '#node/storage/spool/write-with-dsync.ts';

let root: string;
let ready: string;
let spare: string;
let recycler: FileRecycler;
let spares: SpareFiles;
let sync: FolderSync;

beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), 'sealgate-spare-'));
  ready = join(root, 'ready');
  spare = join(root, 'spare');
  mkdirSync(ready);
  recycler = createFileRecycler(spare);
  spares = new SpareFiles(spare);
  sync = await FolderSync.open(ready, spares);
});

afterEach(async () => {
  recycler.stop();
  await sync.close();
  rmSync(root, { recursive: true, force: true });
});

/** Creates and finishes a message. Returns its inode. */
async function recycleFile(name: string, sizeBytes: number): Promise<number> {
  const path = join(ready, name);
  writeFileSync(path, randomBytes(sizeBytes));
  const { ino } = statSync(path);
  await recycler.recycle(path);
  return ino;
}

async function writeReadyFile(name: string, bytes: Buffer): Promise<number> {
  const path = join(ready, name);
  await writeWithDsync(path, bytes, spares);
  assert.ok(readFileSync(path).equals(bytes), name);
  return statSync(path).ino;
}

describe('a spare file', () => {
  it('is overwritten only after a sync of the folder it came from', async () => {
    const ino = await recycleFile('a', 8192);
    assert.notEqual(await writeReadyFile('b', randomBytes(8192)), ino);
    assert.equal(readdirSync(spare).length, 1);
    await sync.sync();
    assert.equal(await writeReadyFile('c', randomBytes(8192)), ino);
    assert.deepEqual(readdirSync(spare), []);
  });

  it('is not overwritten if it became a spare during the sync', async () => {
    const makeUsable = spares.beforeSync();
    const ino = await recycleFile('a', 8192);
    makeUsable?.();
    assert.notEqual(await writeReadyFile('b', randomBytes(8192)), ino);
  });

  it('holds only the bytes of the new message, whether shorter or longer', async () => {
    await recycleFile('a', 20_000);
    await recycleFile('b', 4096);
    await sync.sync();
    await writeReadyFile('c', randomBytes(5000));
    await writeReadyFile('d', randomBytes(50_000));
    assert.deepEqual(readdirSync(spare), []);
  });

  it('is chosen by size if one matches the new message', async () => {
    const inodes = [
      await recycleFile('a', 4096),
      await recycleFile('b', 12_288),
      await recycleFile('c', 8192),
    ];
    await sync.sync();
    assert.equal(await writeReadyFile('d', randomBytes(12_288)), inodes[1]);
    assert.equal(await writeReadyFile('e', randomBytes(8192)), inodes[2]);
  });

  it('is left unchanged if another hard link to it exists', async () => {
    const hardLink = join(root, 'kept');
    const bytes = randomBytes(8192);
    writeFileSync(join(ready, 'a'), bytes);
    linkSync(join(ready, 'a'), hardLink);
    await recycler.recycle(join(ready, 'a'));
    await sync.sync();
    await writeReadyFile('b', randomBytes(8192));
    assert.ok(readFileSync(hardLink).equals(bytes));
  });

  it('is skipped if it has disappeared', async () => {
    await recycleFile('a', 8192);
    await recycleFile('b', 8192);
    await sync.sync();
    for (const name of readdirSync(spare)) rmSync(join(spare, name));
    await writeReadyFile('c', randomBytes(8192));
  });
});

describe('finishing a message', () => {
  it('removes a large file, and is idempotent', async () => {
    await recycleFile('a', 1_000_000);
    assert.deepEqual(readdirSync(ready), []);
    assert.deepEqual(readdirSync(spare), []);
    await recycler.recycle(join(ready, 'a'));
  });

  it('keeps a limited number of spares, and none from an earlier run', async () => {
    for (let i = 0; i < 1030; i += 1) await recycleFile(`m${i}`, 10);
    assert.deepEqual(readdirSync(ready), []);
    assert.equal(readdirSync(spare).length, 1024);
    recycler.stop();
    recycler = createFileRecycler(spare);
    assert.deepEqual(readdirSync(spare), []);
  });

  it('fails if the file can be neither recycled nor removed', async () => {
    const folder = join(ready, 'a');
    mkdirSync(folder);
    writeFileSync(join(folder, 'inside'), '');
    rmSync(spare, { recursive: true });
    await assert.rejects(recycler.recycle(folder));
  });
});

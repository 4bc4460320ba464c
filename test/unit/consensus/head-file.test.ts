/**
 * The head file in a cluster. Writes are delayed and batched, and a valid state survives any crash.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { HeadFile, readHeadFile } from '#consensus/head-file.ts';
import { LevelStore } from '#consensus/level-store.ts';
import { EMPTY_STATE, encodeState, type LogState, STATE_BYTES } from '#consensus/log-state.ts';
import { CLUSTER, draft, openLog, removeFolder, scratchFolder } from '#test/support/consensus/scratch-log.ts';

const SLOT_BYTES = 512;
const stateAt = (writes: bigint): LogState => ({ ...EMPTY_STATE, writes, position: writes });
let folder: string;
before(async () => {
  folder = await scratchFolder();
});
after(() => removeFolder(folder));

const getSlot = (bytes: Buffer, slot: 0 | 1): Buffer =>
  bytes.subarray(slot * SLOT_BYTES, slot * SLOT_BYTES + STATE_BYTES);

/** Simulates a power failure in the middle of a write. */
async function corruptSlot(path: string, slot: 0 | 1): Promise<void> {
  const bytes = await readFile(path);
  bytes.fill(0xff, slot * SLOT_BYTES, slot * SLOT_BYTES + 64);
  await writeFile(path, bytes);
}

async function readWriteCount(path: string): Promise<bigint | undefined> {
  return (await readHeadFile(path))?.state?.writes;
}

describe('a delayed head file', () => {
  it('holds the newest state after a flush, and after closing', async () => {
    const path = join(folder, 'head');
    const file = await HeadFile.open(path, stateAt(0n));
    for (let n = 1n; n <= 7n; n++) file.writeDeferred(stateAt(n));
    await file.flush();
    assert.equal(await readWriteCount(path), 7n);
    file.writeDeferred(stateAt(8n));
    file.writeDeferred(stateAt(9n));
    await file.close();
    assert.equal(await readWriteCount(path), 9n);
  });

  it('never overwrites the newest state, however many writes are batched, also after reopening', async () => {
    const path = join(folder, 'head');
    for (const writes of [11n, 13n, 20n]) {
      const before = (await readWriteCount(path))!;
      const file = await HeadFile.open(path, null);
      file.writeDeferred(stateAt(writes));
      await file.close();
      const bytes = await readFile(path);
      assert.equal(await readWriteCount(path), writes);
      const slot = ([0, 1] as const).find((index) =>
        getSlot(bytes, index).equals(encodeState(stateAt(writes))),
      );
      assert.notEqual(slot, undefined);
      await corruptSlot(path, slot!);
      assert.equal(await readWriteCount(path), before, 'the previous state is still there');
      await writeFile(path, bytes);
    }
  });

  it('may be several writes behind after a crash, which causes a notice only if writes are not delayed', async () => {
    const logFolder = join(folder, 'crashed-log');
    const writer = await openLog(logFolder);
    const oldHead = await readFile(join(logFolder, 'head'));
    for (let n = 0; n < 5; n++) await writer.append([draft('thing/1')], { expect: 'any' });
    await writer.close();
    for (const { deferHeadFileSync, noticeCount } of [
      { deferHeadFileSync: true, noticeCount: 0 },
      { deferHeadFileSync: false, noticeCount: 1 },
    ] as const) {
      await writeFile(join(logFolder, 'head'), oldHead);
      const store = await LevelStore.open({ folder: logFolder, clusterId: CLUSTER, deferHeadFileSync });
      assert.equal(store.damage, null);
      assert.equal(
        store.notices.filter((notice) => /writes older than the log/.test(notice)).length,
        noticeCount,
      );
      await store.close();
    }
  });
});

/** An unchanged folder is not read again, and no change is missed. */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { cacheWhileUnchanged } from '#node/platform/files/cache-while-unchanged.ts';

function createWatchedFolder(t: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-still-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const state = { nowMs: 0, readCount: 0 };
  t.mock.method(performance, 'now', () => state.nowMs);
  const readCached = cacheWhileUnchanged(
    (path) => {
      state.readCount += 1;
      return readdirSync(path).map((name) => readFileSync(join(path, name), 'utf8'));
    },
    (found) => !found.includes('torn'),
  );
  return {
    state,
    /** Repeats until the file system's clock has ticked. */
    put(text: string): void {
      const readChangeTime = (): bigint => statSync(folder, { bigint: true }).ctimeNs;
      for (const before = readChangeTime(); readChangeTime() === before;) {
        writeFileSync(join(folder, 'draft'), text);
        renameSync(join(folder, 'draft'), join(folder, 'file'));
      }
    },
    readAfter(ms: number): string[] {
      state.nowMs += ms;
      return readCached(folder);
    },
  };
}

describe('the cached content of a folder', () => {
  it('is kept once the folder has been unchanged for longer than one clock tick, until a file is replaced', (t) => {
    const { state, put, readAfter } = createWatchedFolder(t);
    put('first');
    for (const ms of [0, 1000, 1000, 1000, 1000, 1000]) assert.deepEqual(readAfter(ms), ['first']);
    assert.equal(state.readCount, 4, 'the last two calls use the cache');
    put('second');
    assert.deepEqual(readAfter(0), ['second']);
  });

  it('is not kept if something could not be read', (t) => {
    const { state, put, readAfter } = createWatchedFolder(t);
    put('torn');
    for (const ms of [0, 5000, 5000]) readAfter(ms);
    assert.equal(state.readCount, 3);
  });
});

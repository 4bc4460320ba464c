/** The files of finished copies and originals are reused for later messages, but only when that is safe. */
import assert from 'node:assert/strict';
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
import pino from 'pino';
import { CopyStore } from '#node/cluster/shadow/holder/copy-store.ts';
import { createRetainedOriginals } from '#node/cluster/shadow/owner/retained-originals.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';
import { until } from '#test/support/gateway/until.ts';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'sealgate-spares-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

describe('the file of a discarded copy', () => {
  async function putCopy(store: CopyStore, text: string) {
    const id = newSpoolId('a', 1, 0);
    await store.put('a', 1, id, Promise.resolve(Buffer.from(text)), text.length);
    const path = store.copyPath('a', 1, id);
    assert.equal(readFileSync(path, 'utf8'), text);
    return { id, path, inode: statSync(path).ino };
  }

  it('is reused for a copy of its size once the removal of its name is synced', async () => {
    const store = new CopyStore(folder, 0);
    const discarded = await putCopy(store, 'first');
    await store.discard('a', [discarded.id]);
    assert.notEqual((await putCopy(store, 'early')).inode, discarded.inode);
    assert.notEqual((await putCopy(store, 'few')).inode, discarded.inode);
    assert.equal((await putCopy(store, 'later')).inode, discarded.inode);
    await store.close();
  });

  it('is not overwritten while it has another link', async () => {
    const store = new CopyStore(folder, 0);
    const discarded = await putCopy(store, 'first');
    linkSync(discarded.path, join(folder, 'link'));
    await store.discard('a', [discarded.id]);
    for (const text of ['early', 'later']) await putCopy(store, text);
    assert.equal(readFileSync(join(folder, 'link'), 'utf8'), 'first');
    await store.close();
  });

  it('is not mistaken for a copy after a crash, and is removed', async () => {
    const crashed = new CopyStore(folder, 0);
    await crashed.discard('a', [(await putCopy(crashed, 'first')).id]);
    assert.equal(new CopyStore(folder, 0).count, 0);
    assert.deepEqual(readdirSync(join(folder, 'a', '1')), []);
    await crashed.close();
  });

  it('is removed if no copy needs it', async (t) => {
    t.mock.timers.enable({ apis: ['setInterval'] });
    const store = new CopyStore(folder, 0);
    await store.discard('a', [(await putCopy(store, 'first')).id]);
    t.mock.method(performance, 'now', () => Number.MAX_SAFE_INTEGER);
    t.mock.timers.tick(60_000);
    t.mock.restoreAll();
    await until(
      () => readdirSync(join(folder, 'a', '1')).length === 0,
      20_000,
      () => 'still there',
    );
    await store.close();
  });
});

describe('the file of a finished original', () => {
  it('becomes a spare of the spool after a sync, unless it may still be read', async () => {
    const layout = dataLayout(folder);
    const { spoolRetained, spoolSpare } = layout;
    mkdirSync(spoolRetained, { recursive: true });
    for (const name of ['done.sgf', 'read.sgf', 'open.sgf', '7.tmp'])
      writeFileSync(join(spoolRetained, name), name);
    const originals = createRetainedOriginals(layout, pino({ level: 'silent' }));
    originals.release('done', false);
    originals.release('read', true);
    originals.release('unknown', false);
    assert.deepEqual(readdirSync(spoolSpare), []);
    await originals.stop();
    const spares = readdirSync(spoolSpare).map((name) => readFileSync(join(spoolSpare, name), 'utf8'));
    assert.deepEqual(readdirSync(spoolRetained), ['open.sgf']);
    assert.deepEqual(spares, ['done.sgf']);
  });
});

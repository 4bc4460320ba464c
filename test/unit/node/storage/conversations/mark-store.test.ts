/** Storing the marks of protected conversations. */
import assert from 'node:assert/strict';
import { appendFileSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { listDataFiles } from '#node/admin/backup/data-files.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { keyDigest, newFileName, searchFiles, toEntry } from '#node/storage/conversations/mark-files.ts';
import { openMarkStore } from '#node/storage/conversations/mark-store.ts';

const NO_MARK = 0;
const MARK = 0b100;
const OTHER_MARK = 0b010;

function setUp(t: TestContext) {
  const layout = dataLayout(mkdtempSync(join(tmpdir(), 'sealgate-marks-')));
  const clock = { nowMs: Date.parse('2030-03-15') };
  const store = openMarkStore(layout.conversations, () => clock.nowMs);
  t.after(async () => {
    await store.close();
    rmSync(layout.root, { recursive: true });
  });
  return { layout, folder: layout.conversations, clock, store };
}

it('combines the marks of a key, and keeps them for a restart, a dry run and a backup', async (t) => {
  const { layout, folder, store } = setUp(t);
  const keys = Array.from({ length: 10_000 }, (_, n) => `<${n}@example.org>`);
  await store.add(keys, MARK);
  await store.add(['<7@EXAMPLE.org>'], OTHER_MARK);
  const queried = [...keys, '<other@example.org>'];
  const expected = [...keys.map((_, n) => (n === 7 ? MARK | OTHER_MARK : MARK)), NO_MARK];
  assert.deepEqual(await openMarkStore(folder, Date.now).find(queried), expected);
  assert.deepEqual(await searchFiles(folder, queried), expected);
  assert.deepEqual(
    [...listDataFiles(layout)].filter((path) => path.startsWith(folder)),
    [join(folder, readdirSync(folder)[0]!)],
  );
});

it('reads a line that another gateway sends in two pieces', async (t) => {
  const { folder, store, clock } = setUp(t);
  const path = join(folder, newFileName('2030-03'));
  const line = `${toEntry(keyDigest('<a@b>'), MARK)}\n`;
  writeFileSync(path, `damaged\n${line.slice(0, 5)}`);
  assert.deepEqual(await store.find(['<a@b>']), [NO_MARK]);
  appendFileSync(path, line.slice(5));
  await store.prune(clock.nowMs);
  assert.deepEqual(await store.find(['<a@b>']), [MARK]);
});

it('forgets a conversation 24 months after the month of its last message', async (t) => {
  const { folder, store, clock } = setUp(t);
  const keys = ['<ended@b>', '<continued@b>'];
  await store.add(keys, MARK);
  clock.nowMs = Date.parse('2030-04-01');
  await store.add(['<continued@b>'], MARK);
  await store.prune(Date.parse('2032-03-31'));
  assert.deepEqual(await store.find(keys), [MARK, MARK]);
  await store.prune(Date.parse('2032-04-01'));
  assert.deepEqual(await store.find(keys), [NO_MARK, MARK]);
  assert.deepEqual(await searchFiles(folder, keys), [NO_MARK, MARK]);
});

it('fails with "unavailable" if the marks cannot be written', async (t) => {
  const { folder, store } = setUp(t);
  rmSync(folder, { recursive: true });
  await assert.rejects(store.add(['<a@b>'], MARK), { code: 'unavailable' });
});

/** A streamed file is complete or absent, and a failed replacement leaves the old file. */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { replaceStreamed, writeStreamed } from '#node/platform/files/write-streamed.ts';

function createFolder(t: TestContext): { folder: string; path: string } {
  const folder = mkdtempSync(join(tmpdir(), 'write-streamed-'));
  t.after(() => rmSync(folder, { recursive: true }));
  return { folder, path: join(folder, 'file') };
}

async function* brokenStream(): AsyncGenerator<Buffer> {
  yield Buffer.alloc(2_000_000);
  throw new Error('connection lost');
}

it('writes a stream that is larger than its buffer, and returns the size', async (t) => {
  const { path } = createFolder(t);
  const chunks = ['a', 'b', 'c'].map((letter) => Buffer.alloc(700_000, letter));
  assert.equal(await writeStreamed(path, chunks), 2_100_000);
  assert.ok(readFileSync(path).equals(Buffer.concat(chunks)));
});

it('neither overwrites nor removes an existing file when it writes a new one', async (t) => {
  const { path } = createFolder(t);
  writeFileSync(path, 'old');
  await assert.rejects(writeStreamed(path, [Buffer.from('new')]), { code: 'EEXIST' });
  assert.equal(readFileSync(path, 'utf8'), 'old');
});

it('keeps the old file, and no temporary one, when the stream fails', async (t) => {
  const { folder, path } = createFolder(t);
  writeFileSync(path, 'old');
  await assert.rejects(replaceStreamed(path, brokenStream()), /connection lost/);
  assert.equal(readFileSync(path, 'utf8'), 'old');
  assert.deepEqual(readdirSync(folder), ['file']);
});

it('replaces a file although a crash has left the temporary one', async (t) => {
  const { folder, path } = createFolder(t);
  writeFileSync(path, 'old');
  writeFileSync(`${path}.tmp`, 'unfinished');
  await replaceStreamed(path, [Buffer.from('new')]);
  assert.equal(readFileSync(path, 'utf8'), 'new');
  assert.deepEqual(readdirSync(folder), ['file']);
});

/** Reading a trace journal from a saved position. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { readNewLines } from '#node/storage/trace/journal-tail.ts';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-tail-'));
after(() => rmSync(folder, { recursive: true }));

test("a journal is read in small chunks, and reading resumes exactly from each chunk's checkpoint", () => {
  const lines = Array.from({ length: 1500 }, (_, n) => `${n} ${'ä'.repeat(n === 700 ? 700_000 : n % 900)}`);
  writeFileSync(join(folder, 'x.jsonl'), `${lines.join('\n')}\ncut off`);
  let readCount = 0;
  for (const piece of readNewLines(folder, 'x', null)) {
    assert.ok(piece.lines.length <= 256);
    assert.deepEqual(piece.lines, lines.slice(readCount, readCount + piece.lines.length));
    readCount += piece.lines.length;
    const rest = [...readNewLines(folder, 'x', piece.checkpoint)].flatMap((next) => next.lines);
    assert.deepEqual(rest, lines.slice(readCount));
  }
  assert.equal(readCount, lines.length);
});

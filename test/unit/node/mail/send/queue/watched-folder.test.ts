/** A folder is listed in one go at first, and incrementally later. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import pino from 'pino';
import { watchFolder } from '#node/mail/send/queue/watched-folder.ts';

const FILES = 300;

describe('a watched folder with many files', () => {
  it('is listed at once at the start, and in batches with pauses later', { timeout: 30_000 }, async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'sealgate-watched-'));
    t.after(() => rmSync(folder, { recursive: true }));
    for (let n = 0; n < FILES; n++) writeFileSync(join(folder, String(n)), '');
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const timers = t.mock.method(globalThis, 'setTimeout');
    const names: string[] = [];
    const watched = await watchFolder(folder, (name) => names.push(name), pino({ level: 'silent' }));
    t.after(watched.stop);
    const namesUntilNextWait = async (): Promise<string[]> => {
      const before = timers.mock.callCount();
      t.mock.timers.tick(10_000);
      while (timers.mock.callCount() === before) await nextTurn();
      return names.splice(0);
    };
    assert.equal(names.splice(0).length, FILES);
    const first = await namesUntilNextWait();
    const rest = await namesUntilNextWait();
    assert.ok(first.length < FILES);
    assert.equal(new Set([...first, ...rest]).size, FILES);
  });
});

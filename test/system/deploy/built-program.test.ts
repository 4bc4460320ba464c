/** What the processes in `dist/` load at startup, and therefore keep in memory while they run. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { describe, it } from 'node:test';

const NAMES = ['ledger', 'keys', 'receive', 'protect', 'send', 'fetch', 'validate', 'web'];

const read = (file: string): string => readFileSync(`dist/${file}`, 'utf8');

/** Returns files in `dist/` as `./name.js`, packages by name, and Node built-ins as `node:name`. */
function loadedBy(name: string): string[] {
  const main = `./${readdirSync('dist').find((file) => file.startsWith('main-'))}`;
  const [, start] =
    new RegExp(`\\b${name}: \\(\\) => import\\("(.*?)"`).exec(read(main)) ?? assert.fail(name);
  const loaded = new Set([main, start!]);
  const imports = /^import (?:.* from )?"(.*)";$|^const .* = process\.getBuiltinModule\(['"](.*)['"]\);$/gm;
  for (const file of loaded) {
    if (!file.startsWith('./')) continue;
    for (const [, other, builtIn] of read(file).matchAll(imports)) loaded.add(other ?? builtIn!);
  }
  return [...loaded];
}

describe('a process of the built program', () => {
  it('starts without large libraries that it may never need', () => {
    const large = ['openpgp', 'ldapts', 'node:http2'];
    const of = (name: string): string[] => large.filter((library) => loadedBy(name).includes(library));
    assert.deepEqual(['ledger', 'keys', 'protect', 'web', 'fetch'].map(of), [
      [],
      [],
      [],
      ['node:http2'],
      ['ldapts'],
    ]);
  });

  it('starts without the settings parser, unless it changes the settings', () => {
    const reads = (name: string): boolean =>
      loadedBy(name).some((file) => file.startsWith('./load-settings-'));
    assert.deepEqual(NAMES.filter(reads), ['web']);
  });

  it('starts only worker threads of its own version, whose files are named by content hash', () => {
    const workers = readdirSync('dist').filter((file) => file.includes('worker'));
    assert.ok(workers.some((file) => file.startsWith('worker-')));
    assert.deepEqual(
      workers.filter((file) => file.endsWith('worker.js')),
      [],
    );
  });

  it('keeps licences that appear only in comments', () => {
    const files = loadedBy('web').filter((file) => file.startsWith('./'));
    assert.ok(files.some((file) => read(file).includes('Jon Schlinkert')));
  });

  it('has Latin-1 source text, which V8 stores with one byte per character', () => {
    const files = [...new Set(NAMES.flatMap(loadedBy))].filter((file) => file.startsWith('./'));
    assert.deepEqual(
      files.filter((file) => /[^\0-\xff]/.test(read(file))),
      [],
    );
  });
});

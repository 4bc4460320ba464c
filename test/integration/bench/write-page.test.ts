/** `npm run bench -- --write`, on a copy of the real page in a scratch repository, with stand-ins for the benchmarks. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { figureRow } from '#test/manual/bench/bench-row.ts';
import { type PageRun, writePage } from '#test/manual/bench/write-page.ts';

const PAGE = 'docs/development/benchmarks.md';

function scratchRepository(t: TestContext) {
  const root = mkdtempSync(join(tmpdir(), 'sealgate-bench-page-'));
  t.after(() => rmSync(root, { recursive: true }));
  const git = (args: string): string =>
    execFileSync('git', `-c user.name=test -c user.email=test@example.org ${args}`.split(' '), {
      cwd: root,
      encoding: 'utf8',
    }).trim();
  for (const file of [PAGE, '.gitignore']) cpSync(file, join(root, file));
  for (const args of ['init -q', 'add .', 'commit -qm first']) git(args);
  const measured: string[] = [];
  const write = ({ failing, ...changes }: Partial<PageRun> & { failing?: string } = {}) =>
    writePage({
      root,
      all: ['one', 'two'],
      asked: [],
      env: {},
      async measure(name) {
        measured.push(name);
        return name === failing ? null : [figureRow('P22', `${name} in run ${measured.length}`, 'ms', [2])];
      },
      ...changes,
    });
  return { root, git, measured, write, readPage: () => readFileSync(join(root, PAGE), 'utf8') };
}

it('writes only when every benchmark has succeeded, and resumes with those that have not', async (t) => {
  const { git, measured, write, readPage } = scratchRepository(t);
  const originalPage = readPage();
  assert.match((await write({ failing: 'one' })) ?? '', /no results for one\./);
  assert.equal(readPage(), originalPage);
  assert.equal(await write(), null);
  assert.deepEqual(measured, ['one', 'two', 'one']);
  assert.ok(readPage().includes(`at commit ${git('rev-parse --short HEAD')},`));
  assert.deepEqual(readPage().match(/^\| .* in run \d|^\|.*\| (?:aim|must|no) +\|$/gm), [
    '| P22 | one in run 3',
    '| P22 | two in run 2',
  ]);
  assert.ok(readPage().endsWith(originalPage.slice(originalPage.indexOf('## Limits'))));
});

it('forgets the earlier result of a benchmark that is repeated and fails', async (t) => {
  const { write } = scratchRepository(t);
  assert.equal(await write(), null);
  assert.match((await write({ failing: 'two', asked: ['two'] })) ?? '', /no results for two\./);
});

it('uses no result of another commit', async (t) => {
  const { git, write } = scratchRepository(t);
  await write();
  git('commit -qam second');
  assert.match((await write({ asked: ['one'] })) ?? '', /no results for two\./);
});

it('refuses a shortened run, and a working tree that is modified before or during the run', async (t) => {
  const { root, measured, write } = scratchRepository(t);
  assert.equal(await write({ env: { BENCH_SCALE: '0.1' } }), 'BENCH_SCALE is set.');
  const measure = async () => {
    writeFileSync(join(root, 'new.ts'), '');
    return [];
  };
  assert.equal(await write({ measure }), 'the working tree changed during one.');
  assert.equal(await write(), 'the working tree has uncommitted changes.');
  assert.deepEqual(measured, []);
});

/** `npm run bench -- --write`, in a scratch repository, with stand-ins for the benchmarks. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { asDetail, figureRow, rateRow } from '#test/manual/bench/bench-row.ts';
import { type RecordedRun, writeResults } from '#test/manual/bench/write-results.ts';
import { formatResults, parseResults, RESULTS_FILE } from '../../../deploy/generate/benchmark-results.ts';

function scratchRepository(t: TestContext) {
  const root = mkdtempSync(join(tmpdir(), 'sealgate-bench-results-'));
  t.after(() => rmSync(root, { recursive: true }));
  const git = (args: string): string =>
    execFileSync('git', `-c user.name=test -c user.email=test@example.org ${args}`.split(' '), {
      cwd: root,
      encoding: 'utf8',
    }).trim();
  const path = join(root, RESULTS_FILE);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, formatResults([]));
  for (const args of ['init -q', 'add .', 'commit -qm first']) git(args);
  const measured: string[] = [];
  const write = ({ failing, ...changes }: Partial<RecordedRun> & { failing?: string } = {}) =>
    writeResults({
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
  const read = () => parseResults(readFileSync(path, 'utf8'));
  return { root, git, measured, write, read, readMeasures: () => read().map(({ measure }) => measure) };
}

it('writes each figure with its range, baseline and target', async (t) => {
  const { write, read } = scratchRepository(t);
  const rounds = [110, 121, 125].map((product) => ({ product, anchor: 100 }));
  const time = figureRow('P22', 'time', 'ms', [1, 2, 3]);
  await write({
    asked: ['one'],
    measure: async () => [rateRow('P43', 'rate', rounds), time, asDetail(time)],
  });
  assert.deepEqual(
    read().map(({ commit, date, machine, ...cells }) => Object.values(cells).join()),
    [
      'one,P43,rate,121,messages/s,110,125,100,1.21,1.10,1.25,,≥ 1.2,aim',
      'one,P22,time,2.00,ms,1.00,3.00,,,,,≤ 5,≤ 1,must',
      'one,P22,time,2.00,ms,1.00,3.00,,,,,,,',
    ],
  );
});

it('resumes with the benchmarks that have not succeeded at this commit', async (t) => {
  const { git, write, readMeasures } = scratchRepository(t);
  assert.match((await write({ failing: 'one' })) ?? '', /^one failed/);
  assert.equal(await write(), null);
  assert.deepEqual(readMeasures(), ['one in run 3', 'two in run 2']);
  git('commit -qam second');
  assert.equal(await write(), null);
  assert.deepEqual(readMeasures(), ['one in run 4', 'two in run 5']);
});

it('replaces only the rows of the benchmarks that it runs successfully', async (t) => {
  const { git, write, read } = scratchRepository(t);
  await write();
  const [one, two] = read();
  git('commit -qam second');
  await write({ asked: ['one'], failing: 'one' });
  assert.deepEqual(read(), [one, two]);
  assert.equal(await write({ asked: ['one'] }), null);
  const [repeated, ...others] = read();
  assert.equal(repeated?.commit, git('rev-parse --short=9 HEAD'));
  assert.deepEqual(others, [two]);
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

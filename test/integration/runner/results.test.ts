/** The runner on a scratch project: a run succeeds only if its tests have run and passed. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { describe, it } from 'node:test';

const PASSES = `it('passes', () => {});`;
const FAILS = `it('fails', () => { throw new Error('wrong'); });`;
const EXITS = `it('exits', () => process.exit(0));`;

function runTests(sources: string[], ...options: string[]) {
  const cwd = mkdtempSync(join(tmpdir(), 'sealgate-runner-'));
  mkdirSync(join(cwd, 'test/unit'), { recursive: true });
  for (const [n, source] of sources.entries())
    writeFileSync(join(cwd, `test/unit/${n}.test.ts`), `import { it } from 'node:test';\n${source}\n`);
  const { status, stdout } = spawnSync(process.execPath, [resolve('test/run.ts'), 'test/unit/', ...options], {
    cwd,
    env: { PATH: process.env.PATH },
    encoding: 'utf8',
  });
  rmSync(cwd, { recursive: true });
  return { result: { status, summary: stdout.trimEnd().split('\n').at(-1) }, stdout };
}

describe('the test runner', () => {
  it('names a failed test, its line and the command that reruns it', () => {
    const { result, stdout } = runTests([PASSES, FAILS]);
    assert.deepEqual(result, { status: 1, summary: '1 passed, 1 failed' });
    assert.match(
      stdout,
      /^FAILED test\/unit\/1\.test\.ts:2: fails\nwrong\nRerun: npm test -- test\/unit\/$/m,
    );
  });

  it('fails a file that exits early or has no test', () => {
    for (const sources of [[EXITS], [EXITS, EXITS], ['']])
      assert.deepEqual(runTests(sources).result, { status: 1, summary: '0 passed, 1 failed' });
  });

  it('does not count a todo as passed', () => {
    assert.deepEqual(runTests([`${PASSES} it.todo('later');`]).result, {
      status: 0,
      summary: '1 passed, 0 failed',
    });
  });

  it('refuses to resume without a clean git checkout', () => {
    assert.deepEqual(runTests([PASSES], '--resume').result, { status: 1, summary: '' });
  });

  it('runs tests by name, and fails if none matches', () => {
    assert.deepEqual(runTests([PASSES, FAILS], '--test-name-pattern=passes').result, {
      status: 0,
      summary: '1 passed, 0 failed',
    });
    assert.deepEqual(runTests([PASSES, FAILS], '--test-name-pattern=other').result, {
      status: 1,
      summary: '0 passed, 0 failed',
    });
  });
});

/** `--resume` skips only what has passed at the commit that is checked out. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { cleanCommit, Results } from '#test/support/runner/results.ts';

const RUN = { files: ['a.test.ts'], passed: 3, skipped: [], seconds: 7 };

function createCheckout(test) {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-results-'));
  test.after(() => rmSync(folder, { recursive: true }));
  const git = (...args) =>
    execFileSync('git', ['-c', 'user.name=Test', '-c', 'user.email=test@example.org', ...args], {
      cwd: folder,
    });
  const edit = () => appendFileSync(join(folder, 'source.ts'), '// changed\n');
  const commit = () => git('commit', '-qam', 'change');
  git('init', '-q');
  writeFileSync(join(folder, 'source.ts'), '');
  git('add', '.');
  commit();
  const file = join(folder, '.git/results.jsonl');
  const open = () => new Results(file, () => cleanCommit(folder));
  return { file, edit, commit, open, resumable: () => [...open().passedAtCommit().keys()] };
}

it('remembers a pass until the next commit, and its duration beyond that', (test) => {
  const { edit, commit, open, resumable } = createCheckout(test);
  open().record('a', RUN);
  assert.deepEqual(resumable(), ['a']);
  edit();
  assert.equal(open().canResume, false);
  commit();
  assert.deepEqual(resumable(), []);
  assert.deepEqual([...open().durations()], [['a', RUN.seconds]]);
});

it('forgets a pass when the file fails later', (test) => {
  const { open, resumable } = createCheckout(test);
  open().record('a', RUN);
  open().record('a', null);
  assert.deepEqual(resumable(), []);
});

it('does not count a pass if the checkout changed during the run', (test) => {
  const { edit, commit, open, resumable } = createCheckout(test);
  const results = open();
  edit();
  results.record('a', RUN);
  assert.deepEqual([...results.passedAtCommit()], []);
  commit();
  results.record('b', RUN);
  assert.deepEqual(resumable(), []);
});

it('reads a results file whose last line was cut off', (test) => {
  const { file, open, resumable } = createCheckout(test);
  open().record('a', RUN);
  appendFileSync(file, '{"name":"b","comm');
  assert.deepEqual(resumable(), ['a']);
});

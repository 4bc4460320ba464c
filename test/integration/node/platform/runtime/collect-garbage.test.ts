/** Releasing the memory of V8's young generation. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { describe, it } from 'node:test';

const COLLECTOR = import.meta.resolve('#node/platform/runtime/collect-garbage.ts');

/** Grows the young generation, and prints its size in megabytes before and after. */
const GROW_AND_SHRINK_SCRIPT = `import(${JSON.stringify(COLLECTOR)}).then(({ shrinkHeap }) => {
  const spaces = process.getBuiltinModule('node:v8').getHeapSpaceStatistics;
  const youngMb = () => spaces().find((space) => space.space_name === 'new_space').physical_space_size / 1e6;
  let kept = [];
  while (youngMb() < 16) kept = Array.from({ length: 100_000 }, (_, i) => ({ i }));
  const before = youngMb();
  shrinkHeap();
  console.log(JSON.stringify([before, youngMb()]));
})`;

function assertShrinks(options: readonly string[], script: string): void {
  const args = ['--no-warnings', '--max-semi-space-size=32', ...options, '-e', script];
  const [before, after] = JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8' }));
  assert.ok(after < 2, `${before} MB before, ${after} MB after`);
}

describe('the memory of a young generation that has grown under load', () => {
  it('is released under the permission model', () => {
    assertShrinks(['--permission', `--allow-fs-read=${process.cwd()}`], GROW_AND_SHRINK_SCRIPT);
  });

  it('is released by a worker thread', () => {
    assertShrinks(
      ['--expose-gc'],
      `new worker_threads.Worker(${JSON.stringify(GROW_AND_SHRINK_SCRIPT)}, { eval: true })`,
    );
  });
});

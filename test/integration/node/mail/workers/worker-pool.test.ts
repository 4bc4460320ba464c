/** How the pool shares few cores and little memory among small and large jobs. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { createWorkerPool, type PoolOptions } from '#node/mail/workers/worker-pool.ts';

const MB = 1024 * 1024;

interface Job {
  readonly path: string;
  readonly sizeBytes: number;
}

function startPool(t: TestContext, options: Partial<PoolOptions<Job, unknown>> = {}) {
  const pool = createWorkerPool<Job, string>({
    entry: new URL('./rough-worker.ts', import.meta.url),
    workers: 2,
    cores: 2,
    perWorkerMax: 4,
    isSmall: ({ sizeBytes }) => sizeBytes < 1000,
    getSizeBytes: ({ sizeBytes }) => sizeBytes,
    memoryMb: 48,
    timeoutMs: 60_000,
    workerData: null,
    onRequest: async () => 'answered',
    ...options,
  });
  t.after(() => pool.stop());
  return (path: string, sizeBytes: number) => pool.run({ path, sizeBytes }, 'shared');
}

test('no more workers start than there are cores, but always two', async (t) => {
  async function countWorkers(cores: number): Promise<number> {
    const run = startPool(t, { cores });
    const results = await Promise.all([MB, MB, 1, 1].map((sizeBytes) => run('thread', sizeBytes)));
    return new Set(results.map((result) => result.kind === 'done' && result.report)).size;
  }
  assert.equal(await countWorkers(1), 2);
  assert.equal(await countWorkers(2), 2);
  assert.equal(await countWorkers(4), 3);
});

test('a large job gets its worker back from a backlog of small ones', async (t) => {
  const entered: number[] = [];
  const run = startPool(t, {
    onEnter({ sizeBytes }) {
      entered.push(sizeBytes);
      return () => {};
    },
  });
  const backlog = Array.from({ length: 300 }, () => run('slow', 1));
  await Promise.all([run('slow', MB), ...backlog]);
  assert.ok(entered.indexOf(MB) < 150, `it entered after ${entered.indexOf(MB)} small jobs`);
});

test('very large jobs wait for memory, and others pass them', async (t) => {
  const entered: number[] = [];
  const answer = Promise.withResolvers<string>();
  const run = startPool(t, {
    onRequest: (() => answer.promise) as never,
    onEnter({ sizeBytes }) {
      entered.push(sizeBytes / MB);
      return () => {};
    },
  });
  const results = [50, 40, 30, 2, 0.5].map((mb) => run('ask', mb * MB));
  await nextTurn();
  assert.deepEqual(entered, [50, 40, 0.5]);
  answer.resolve('answered');
  for (const result of await Promise.all(results))
    assert.deepEqual(result, { kind: 'done', report: 'answered' });
  assert.deepEqual(entered.slice(3), [30, 2]);
});

/** Scheduling background jobs. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { setImmediate as settle } from 'node:timers/promises';
import type { Log } from '#node/platform/runtime/log.ts';
import { type Job, startJobs } from '#node/platform/runtime/scheduler.ts';
import { ShutdownStack } from '#node/platform/runtime/shutdown-stack.ts';

function startSampleJob(t: TestContext, job: Omit<Job, 'name' | 'intervalMs'>) {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const logged: object[] = [];
  const log = { warn: (fields: object) => logged.push(fields) } as unknown as Log;
  const scheduler = startJobs(log, [{ name: 'sample', intervalMs: 1000, ...job }]);
  const advance = async (intervals: number) => {
    for (let i = 0; i < intervals; i++) {
      await settle();
      t.mock.timers.tick(1000);
    }
    await settle();
  };
  return { scheduler, logged, advance };
}

describe('a background job', () => {
  for (const [runAtStart, expected] of [
    [false, 2],
    [true, 3],
  ] as const)
    it(`runs ${expected} times in two intervals with runAtStart ${runAtStart}, and never after stop`, async (t) => {
      const run = t.mock.fn();
      const { scheduler, advance } = startSampleJob(t, { run, runAtStart });
      await advance(2);
      await scheduler.stop();
      await advance(2);
      assert.equal(run.mock.callCount(), expected);
    });

  it('does not overlap with itself, and delays shutdown until its run ends', async (t) => {
    const work = Promise.withResolvers<void>();
    const run = t.mock.fn((_: AbortSignal) => work.promise);
    const { scheduler, advance } = startSampleJob(t, { run });
    await advance(3);
    let stopped = false;
    const stopping = scheduler.stop().then(() => (stopped = true));
    await settle();
    assert.equal(run.mock.callCount(), 1);
    assert.equal(run.mock.calls[0]?.arguments[0].aborted, true);
    assert.equal(stopped, false);
    work.resolve();
    await stopping;
  });

  it('does not delay shutdown when it is detached', async (t) => {
    const { scheduler } = startSampleJob(t, {
      run: () => new Promise(() => {}),
      runAtStart: true,
      detached: true,
    });
    assert.equal(await Promise.race([scheduler.stop().then(() => 'stopped'), settle('waiting')]), 'stopped');
  });

  it('is retried after a failure, which is logged once per outage', async (t) => {
    const outcomes = ['fails', 'fails', 'succeeds', 'fails'];
    const { scheduler, logged, advance } = startSampleJob(t, {
      run: () => assert.ok(outcomes.shift() !== 'fails', 'down'),
    });
    await advance(4);
    await scheduler.stop();
    assert.deepEqual(logged, Array(2).fill({ job: 'sample', error: 'down' }));
  });
});

it('the shutdown stack releases everything in reverse order, even after a failure', async () => {
  const order: string[] = [];
  const shutdown = new ShutdownStack();
  shutdown.add({ close: () => order.push('client') });
  shutdown.add(null);
  shutdown.add(() => assert.fail('broken'));
  shutdown.add({ stop: () => settle().then(() => order.push('server')) });
  await assert.rejects(shutdown.stop(), /broken/);
  assert.deepEqual(order, ['server', 'client']);
});

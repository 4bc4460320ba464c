/** How previews share the thread with mail, and with each other. */
import assert from 'node:assert/strict';
import { syncBuiltinESMExports } from 'node:module';
import { describe, it, type TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { createPreviewScheduler } from '#node/mail/protect/partners/add-in/preview-scheduler.ts';

const STEP_MS = 20;
const BUSY = { error: 'rate-limited', waitMs: 1000 };

/** The clock and the CPU time are simulated. */
function simulate(t: TestContext) {
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'] });
  syncBuiltinESMExports();
  t.after(() => {
    t.mock.timers.reset();
    syncBuiltinESMExports();
  });
  const thread = { cpuMs: 0, steps: [] as string[] };
  const schedule = createPreviewScheduler(Date.now, () => thread.cpuMs);

  const preview = (user: string, steps: number) =>
    schedule(user, async (endStep) => {
      for (let i = 0; i < steps; i++) {
        thread.steps.push(user);
        thread.cpuMs += STEP_MS;
        t.mock.timers.tick(STEP_MS);
        await endStep();
      }
      return 'done';
    });

  /** Advances the clock whenever the thread is idle. */
  async function settle<Result>(work: Promise<Result>): Promise<Result> {
    let isSettled = false;
    const result = work.finally(() => {
      isSettled = true;
    });
    while (!isSettled) {
      const { cpuMs } = thread;
      await nextTurn();
      if (thread.cpuMs === cpuMs) t.mock.timers.tick(5);
    }
    return result;
  }

  return { thread, schedule, preview, settle };
}

describe('previews', () => {
  it('run one at a time, and users take turns', async (t) => {
    const { thread, preview, settle } = simulate(t);
    await settle(Promise.all([preview('a', 2), preview('a', 2), preview('b', 2)]));
    assert.equal(thread.steps.join(''), 'aabbaa');
  });

  it('are refused when the user’s queue or the common one is full', async (t) => {
    const { preview, settle } = simulate(t);
    const oneUser = await settle(Promise.all(Array.from({ length: 5 }, () => preview('a', 1))));
    assert.deepEqual(oneUser, ['done', 'done', 'done', 'done', BUSY]);
    const manyUsers = await settle(
      Promise.all(Array.from({ length: 21 }, (_, i) => preview(`user ${i}`, 1))),
    );
    assert.deepEqual(manyUsers.slice(-2), ['done', BUSY]);
  });

  it('stop when they time out', async (t) => {
    const { thread, preview, settle } = simulate(t);
    assert.deepEqual(await settle(preview('a', 1000)), { error: 'unavailable' });
    thread.steps = [];
    assert.equal(await settle(preview('b', 3)), 'done');
    assert.equal(thread.steps.join(''), 'bbb');
  });

  it('get a quarter of the thread, however many users request them', async (t) => {
    const { thread, preview, settle } = simulate(t);
    for (let i = 0; Date.now() < 20_000; i++) await settle(preview(`user ${i}`, 15));
    assert.ok(thread.cpuMs <= 1000 + STEP_MS + Date.now() / 4, `${thread.cpuMs} ms of ${Date.now()}`);
    assert.ok(thread.cpuMs >= Date.now() / 4);
  });

  it('are refused only for the user whose slow lookups have kept the others waiting', async (t) => {
    const { schedule, preview, settle } = simulate(t);
    for (let i = 0; i < 3; i++) await settle(schedule('a', () => new Promise(() => {})));
    assert.partialDeepStrictEqual(await settle(preview('a', 1)), { error: 'rate-limited' });
    assert.equal(await settle(preview('b', 1)), 'done');
  });
});

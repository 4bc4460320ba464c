/** Limiting the time of asynchronous work. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { withTimeout } from '#node/platform/runtime/timeout.ts';

const never = new Promise<never>(() => {});

describe('withTimeout', () => {
  it('settles as the work does, and then never calls the handler', async (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const onTimeout = t.mock.fn();
    assert.equal(await withTimeout(Promise.resolve('done'), 100, onTimeout), 'done');
    await assert.rejects(withTimeout(Promise.reject(new Error('failed')), 100, onTimeout), /failed/);
    t.mock.timers.tick(100);
    assert.equal(onTimeout.mock.callCount(), 0);
  });

  it("resolves with null or the handler's result when the time is up", async () => {
    assert.equal(await withTimeout(never, 1), null);
    assert.equal(await withTimeout(never, 1, () => 'late'), 'late');
  });

  it('rejects with what the handler throws', async () => {
    const fail = () => {
      throw new RangeError('too slow');
    };
    await assert.rejects(withTimeout(never, 1, fail), RangeError);
  });

  it('leaves no unhandled rejection if the work fails after the timeout', async () => {
    const work = Promise.withResolvers<void>();
    assert.equal(await withTimeout(work.promise, 1), null);
    work.reject(new Error('too late'));
    await nextTurn();
  });
});

/** At most two at once, across all callers. This bounds the memory that Argon2 needs in `keys`. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { concurrencyLimit } from '#node/platform/runtime/concurrency-limit.ts';

describe('a concurrency limit', () => {
  it('is never exceeded, starts work in order, and continues after a failure', async () => {
    const limit = concurrencyLimit(2);
    const started: number[] = [];
    let running = 0;
    let maxRunning = 0;
    const results = await Promise.allSettled(
      Array.from({ length: 50 }, (_, i) =>
        limit(async () => {
          started.push(i);
          running += 1;
          maxRunning = Math.max(maxRunning, running);
          await new Promise(setImmediate);
          running -= 1;
          if (i % 3 === 0) throw new Error('failed');
          return i;
        }),
      ),
    );
    assert.equal(maxRunning, 2);
    assert.deepEqual(
      started,
      [...started].sort((a, b) => a - b),
    );
    assert.equal(results.filter(({ status }) => status === 'fulfilled').length, 33);
    assert.equal(await limit(async () => 'free again'), 'free again');
  });
});

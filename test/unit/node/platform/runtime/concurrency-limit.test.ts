/** At most two at once, across all callers. This bounds the memory that Argon2 needs in `keys`. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { concurrencyLimit } from '#node/platform/runtime/concurrency-limit.ts';

describe('a concurrency limit', () => {
  it('is never exceeded, starts work in order, and continues after a failure', async () => {
    const inTurn = concurrencyLimit(2);
    const begun: number[] = [];
    let running = 0;
    let most = 0;
    const ends = await Promise.allSettled(
      Array.from({ length: 50 }, (_, i) =>
        inTurn(async () => {
          begun.push(i);
          running += 1;
          most = Math.max(most, running);
          await new Promise(setImmediate);
          running -= 1;
          if (i % 3 === 0) throw new Error('failed');
          return i;
        }),
      ),
    );
    assert.equal(most, 2);
    assert.deepEqual(
      begun,
      [...begun].sort((a, b) => a - b),
    );
    assert.equal(ends.filter(({ status }) => status === 'fulfilled').length, 33);
    assert.equal(await inTurn(async () => 'free again'), 'free again');
  });
});

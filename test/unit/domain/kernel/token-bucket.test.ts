/** The token bucket behind rate limits. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type Rate, TokenBucket } from '#domain/kernel/token-bucket.ts';

const RATE = { capacity: 4, periodMs: 4000 };

/** Takes every available token, and returns how many there were. */
function drain(bucket: TokenBucket, nowMs: number, rate: Rate = RATE): number {
  let taken = 0;
  for (; bucket.waitMs(rate, nowMs) === 0; taken++) bucket.take();
  return taken;
}

describe('TokenBucket', () => {
  it('allows a burst, then refills continuously up to its capacity', () => {
    const bucket = new TokenBucket();
    assert.equal(drain(bucket, 0), 4);
    assert.equal(bucket.waitMs(RATE, 250), 750);
    assert.equal(drain(bucket, 2000), 2);
    assert.equal(drain(bucket, 1_000_000), 4);
  });

  it('takes a token back, but never beyond its capacity', () => {
    const bucket = new TokenBucket();
    bucket.refund();
    assert.equal(drain(bucket, 0), 4);
    bucket.refund();
    assert.equal(drain(bucket, 0), 1);
  });

  it('applies a changed limit at once', () => {
    const bucket = new TokenBucket();
    drain(bucket, 0);
    assert.equal(drain(bucket, 0, { ...RATE, capacity: 10 }), 6);
    assert.equal(bucket.waitMs({ ...RATE, capacity: 2 }, 0), 2000);
  });

  it('does not wait longer when the clock is set back', () => {
    const bucket = new TokenBucket();
    drain(bucket, 1_000_000);
    assert.equal(bucket.waitMs(RATE, 0), 1000);
    assert.equal(drain(bucket, 1000), 1);
  });
});

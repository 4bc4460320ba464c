/** Changing the rate limit of a connection rule while clients use it. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { RateLimiter } from '#node/mail/receive/connection-policy/rate-limiter.ts';

/** Takes every available token, and returns how many there were. */
function drain(limiter: RateLimiter, perMinute: number): number {
  let taken = 0;
  while (limiter.take('rule', '192.0.2.1', perMinute)) taken++;
  return taken;
}

describe("a change to a connection rule's rate limit", () => {
  it('gives no burst to a client that has used up its tokens, but refills at the new rate', () => {
    let nowMs = 0;
    const limiter = new RateLimiter(() => nowMs);
    assert.equal(drain(limiter, 4), 4);
    assert.equal(drain(limiter, 60), 0);
    nowMs = 2000;
    assert.equal(drain(limiter, 60), 2);
  });

  it('leaves a client its remaining tokens, up to the new limit', () => {
    const limiter = new RateLimiter(() => 0);
    for (let i = 0; i < 10; i++) limiter.take('rule', '192.0.2.1', 60);
    assert.equal(drain(limiter, 5), 5);
  });
});

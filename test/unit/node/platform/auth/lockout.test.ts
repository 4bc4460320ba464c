/** Which failures are counted together, and when they are forgotten. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { createLockout } from '#node/platform/auth/lockout.ts';

const FREE_FAILURES = 5;
const WAIT_MS_MAX = 5 * 60_000;

function failuresUntilWait(attempt: (n: number) => number): number {
  for (let n = 0; n < 100; n++) if (attempt(n) > 0) return n;
  return 100;
}

describe('the lockout', () => {
  it('counts per account across all addresses, and per address across all accounts', () => {
    const byAccount = createLockout();
    assert.equal(
      failuresUntilWait((n) => byAccount.attempt('Anna', `192.0.2.${n}`, 0)),
      FREE_FAILURES,
    );
    assert.ok(byAccount.attempt('anna', '192.0.2.200', 0) > 0, 'in whatever case the name is written');
    const byAddress = createLockout();
    assert.equal(
      failuresUntilWait((n) => byAddress.attempt(`name${n}`, '192.0.2.1', 0)),
      FREE_FAILURES,
    );
  });

  it('treats an IPv6 /64 as one address, and an IPv4 address as itself in any notation', () => {
    const lockout = createLockout();
    assert.equal(
      failuresUntilWait((n) => lockout.attempt(`n${n}`, `2001:db8:0:1::${n}`, 0)),
      FREE_FAILURES,
    );
    assert.ok(lockout.attempt('x', '2001:db8:0:1:ffff::1', 0) > 0);
    assert.equal(lockout.attempt('x', '2001:db8:0:2::1', 0), 0);
    const mapped = createLockout();
    failuresUntilWait((n) => mapped.attempt(`n${n}`, '::ffff:192.0.2.9', 0));
    assert.ok(mapped.attempt('y', '192.0.2.9', 0) > 0);
  });

  it('doubles the delay up to a limit, and forgets after a day', () => {
    const lockout = createLockout();
    let nowMs = 0;
    let lastWaitMs = 0;
    for (let n = 0; n < 30; n++) {
      const waitMs = lockout.attempt('anna', `192.0.2.${n}`, nowMs);
      if (waitMs > 0) {
        if (lastWaitMs > 0) assert.equal(waitMs, Math.min(2 * lastWaitMs, WAIT_MS_MAX));
        lastWaitMs = waitMs;
        nowMs += waitMs;
      }
    }
    assert.equal(lastWaitMs, WAIT_MS_MAX);
    nowMs += 25 * 3_600_000;
    assert.equal(
      failuresUntilWait(() => lockout.attempt('anna', '192.0.2.1', nowMs)),
      FREE_FAILURES,
    );
  });

  it('expires on time even if the clock was a year ahead', () => {
    const lockout = createLockout();
    const yearMs = 365 * 24 * 3_600_000;
    failuresUntilWait(() => lockout.attempt('anna', '192.0.2.1', yearMs));
    const waitMs = lockout.attempt('anna', '192.0.2.1', 1000);
    assert.ok(waitMs > 0 && waitMs <= 2000, `${waitMs} ms`);
    assert.equal(lockout.attempt('anna', '192.0.2.1', 1000 + waitMs), 0);
  });
});

/** When a thread releases unused memory. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { releaseMemoryWhenIdle, STARTUP_CHECK_INTERVALS_MS } from '#node/platform/runtime/idle-memory.ts';

/**
 * A thread that needs `needsMb` and starts with 10 MB more. The returned function advances the clock, and returns the
 * seconds in which memory was released.
 */
function startWatching({ mock }: TestContext, earlyMs: readonly number[], needsMb = 10) {
  mock.timers.enable({ apis: ['setTimeout'] });
  let second = 0;
  let usedMs = 0;
  let allocatedMb = needsMb + 10;
  const releasedAt: number[] = [];
  releaseMemoryWhenIdle(earlyMs, {
    cpuTimeMs: () => usedMs,
    memoryBytes: () => allocatedMb * 1e6,
    release() {
      allocatedMb = needsMb;
      releasedAt.push(second);
    },
  });
  return (seconds: number, { busyMs = 0, growsMb = 0 } = {}): number[] => {
    for (let i = 0; i < seconds; i++) {
      second += 1;
      usedMs += busyMs;
      allocatedMb += growsMb;
      mock.timers.tick(1000);
    }
    return releasedAt.splice(0);
  };
}

describe('a thread', () => {
  it('releases memory soon after it starts, and not again while it is idle', (t) => {
    const releasesDuring = startWatching(t, STARTUP_CHECK_INTERVALS_MS);
    assert.deepEqual(releasesDuring(1000, { busyMs: 7 }), [2]);
  });

  it('releases memory only after its start-up jobs have finished', (t) => {
    const releasesDuring = startWatching(t, STARTUP_CHECK_INTERVALS_MS);
    assert.deepEqual(releasesDuring(1, { busyMs: 200 }), []);
    assert.deepEqual(releasesDuring(9), [4]);
  });

  it('releases memory when the load has ended, but not under load or in a short lull', (t) => {
    const releasesDuring = startWatching(t, []);
    const load = { busyMs: 100, growsMb: 1 };
    assert.deepEqual(releasesDuring(50, load), []);
    assert.deepEqual(releasesDuring(20), []);
    assert.deepEqual(releasesDuring(50, load), []);
    assert.deepEqual(releasesDuring(100), [150]);
  });

  it('releases memory only every few minutes under a trickle of mail', (t) => {
    const releasesDuring = startWatching(t, []);
    assert.deepEqual(releasesDuring(700, { busyMs: 5, growsMb: 1 }), [30, 360, 690]);
  });

  it('does not release memory if a large heap grows by a few megabytes', (t) => {
    const releasesDuring = startWatching(t, STARTUP_CHECK_INTERVALS_MS, 200);
    releasesDuring(2);
    assert.deepEqual(releasesDuring(10, { growsMb: 1 }), []);
    assert.deepEqual(releasesDuring(100), []);
  });
});

/** Detecting a process that hangs. Progress is checked once a second, on a mocked clock. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type Activity, describeHang, type Hang, watchProgress } from '#node/platform/runtime/progress.ts';

const HOUR_SECONDS = 3600;

/** Returns the hang that is reported within an hour, or null. */
async function watchForAnHour(
  t,
  getActivity: (second: number) => Activity | null,
  hasAdvanced = (_second: number) => false,
): Promise<Hang | null> {
  t.mock.timers.enable({ apis: ['setInterval'] });
  let second = 0;
  let hang: Hang | null = null;
  const stop = watchProgress({
    getActivity: () => getActivity(second),
    hasAdvanced: () => hasAdvanced(second),
    onHang(found) {
      assert.equal(hang, null);
      hang = found;
    },
  });
  for (; second < HOUR_SECONDS; second++) {
    t.mock.timers.tick(1000);
    await Promise.resolve();
  }
  stop();
  return hang;
}

describe('a process hangs', () => {
  it('after two minutes in which it does nothing', async (t) => {
    const hang = await watchForAnHour(t, () => ({ isRunnable: false, cpuMs: 500 }));
    assert.deepEqual(hang, { kind: 'idle', stalledMs: 120_000 });
    assert.equal(describeHang(hang!), 'has done nothing for 2 minutes');
  });

  it('even if it polls, and is often waiting for a CPU', async (t) => {
    const hang = await watchForAnHour(t, (second) => ({ isRunnable: second % 3 === 0, cpuMs: second * 10 }));
    assert.equal(hang?.kind, 'idle');
  });

  it('after three minutes in an endless loop', async (t) => {
    const hang = await watchForAnHour(t, (second) => ({ isRunnable: true, cpuMs: second * 1000 }));
    assert.equal(describeHang(hang!), 'has been busy for 3 minutes without making progress');
  });

  it('only after half an hour if it gets a hundredth of a core', async (t) => {
    const hang = await watchForAnHour(t, (second) => ({ isRunnable: true, cpuMs: second * 10 }));
    assert.deepEqual(hang, { kind: 'busy', stalledMs: 1_800_000 });
  });

  it('only after half an hour if it is paused most of the time', async (t) => {
    const pausedSample = (second: number) => ({ isRunnable: false, isStopped: true, cpuMs: second * 10 });
    assert.equal((await watchForAnHour(t, pausedSample))?.kind, 'busy');
  });

  it('only after half an hour if its activity cannot be read', async (t) => {
    assert.deepEqual(await watchForAnHour(t, () => null), { kind: 'busy', stalledMs: 1_800_000 });
  });
});

describe('a process that reports progress never hangs', () => {
  const everyMinute = (second: number) => second % 60 === 0;

  it('however long it computes', async (t) => {
    const busySample = (second: number) => ({ isRunnable: true, cpuMs: second * 1000 });
    assert.equal(await watchForAnHour(t, busySample, everyMinute), null);
  });

  it('however long it waits for the network', async (t) => {
    assert.equal(await watchForAnHour(t, () => ({ isRunnable: false, cpuMs: 0 }), everyMinute), null);
  });
});

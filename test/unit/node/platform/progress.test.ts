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

describe('the progress watchdog', () => {
  it('reports a hang after two minutes without activity', async (t) => {
    const hang = await watchForAnHour(t, () => ({ isRunnable: false, cpuMs: 500 }));
    assert.deepEqual(hang, { kind: 'idle', stalledMs: 120_000 });
    assert.equal(describeHang(hang!), 'has done nothing for 2 minutes');
  });

  it('reports a process as idle even if it polls and often waits for a CPU', async (t) => {
    const hang = await watchForAnHour(t, (second) => ({ isRunnable: second % 3 === 0, cpuMs: second * 10 }));
    assert.equal(hang?.kind, 'idle');
  });

  it('reports a hang after three minutes in an endless loop', async (t) => {
    const hang = await watchForAnHour(t, (second) => ({ isRunnable: true, cpuMs: second * 1000 }));
    assert.equal(describeHang(hang!), 'has been busy for 3 minutes without making progress');
  });

  it('waits half an hour if the process gets a hundredth of a core', async (t) => {
    const hang = await watchForAnHour(t, (second) => ({ isRunnable: true, cpuMs: second * 10 }));
    assert.deepEqual(hang, { kind: 'busy', stalledMs: 1_800_000 });
  });

  it('reports a process that is paused most of the time as busy, not idle', async (t) => {
    const pausedSample = (second: number) => ({ isRunnable: false, isStopped: true, cpuMs: second * 10 });
    assert.equal((await watchForAnHour(t, pausedSample))?.kind, 'busy');
  });

  it('waits half an hour if the activity of the process cannot be read', async (t) => {
    assert.deepEqual(await watchForAnHour(t, () => null), { kind: 'busy', stalledMs: 1_800_000 });
  });
});

describe('a process that reports progress', () => {
  const everyMinute = (second: number) => second % 60 === 0;

  it('is not reported as hanging, however long it computes', async (t) => {
    const busySample = (second: number) => ({ isRunnable: true, cpuMs: second * 1000 });
    assert.equal(await watchForAnHour(t, busySample, everyMinute), null);
  });

  it('is not reported as hanging, however long it waits for the network', async (t) => {
    assert.equal(await watchForAnHour(t, () => ({ isRunnable: false, cpuMs: 0 }), everyMinute), null);
  });
});

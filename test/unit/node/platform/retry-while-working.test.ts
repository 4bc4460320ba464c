/** Retrying for as long as a process is still working. The clock is mocked, so minutes of waiting take no time. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { type RetryOptions, retryWhileWorking } from '#node/platform/runtime/retry-while-working.ts';

const IDLE = { isRunnable: false, cpuMs: 0 };
const STARVED = { isRunnable: true, cpuMs: 0 };

const OPTIONS: RetryOptions = {
  getActivity: () => IDLE,
  isTransient: ({ message }) => message !== 'fatal',
  toHangError: ({ kind }, last) => new Error(`${kind}: ${last?.message}`),
  retryMs: 1,
};

async function passSeconds(t: TestContext, seconds: number): Promise<void> {
  for (let second = 0; second < seconds; second++) {
    t.mock.timers.tick(1000);
    await nextTurn();
  }
}

it('waits for a process that gets no CPU, and shows each reason once', async (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] });
  const reasons: string[] = [];
  let isReady = false;
  const attempt = async (): Promise<string> => (isReady ? 'done' : Promise.reject(new Error('not yet')));
  const onWait = (reason: string): void => void reasons.push(reason);
  const result = retryWhileWorking(attempt, { ...OPTIONS, getActivity: () => STARVED, onWait });
  await passSeconds(t, 600);
  isReady = true;
  assert.equal(await result, 'done');
  assert.deepEqual(reasons, ['not yet']);
});

it('ends with the last reason if the process does nothing', async (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] });
  const result = retryWhileWorking(() => Promise.reject(new Error('no leader')), OPTIONS);
  await Promise.all([assert.rejects(result, /idle: no leader/), passSeconds(t, 130)]);
});

it('ends if an attempt never returns', async (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] });
  const result = retryWhileWorking(() => new Promise(() => {}), OPTIONS);
  await Promise.all([assert.rejects(result, /idle: undefined/), passSeconds(t, 130)]);
});

it('does not repeat after an error that is not transient', async () => {
  await assert.rejects(
    retryWhileWorking(() => Promise.reject(new Error('fatal')), OPTIONS),
    /^Error: fatal$/,
  );
});

/** Elapsed times. */
import { setTimeout as wait } from 'node:timers/promises';

export async function elapsedMs(act: () => unknown): Promise<number> {
  const started = performance.now();
  await act();
  return performance.now() - started;
}

/** The duration of each of `count` consecutive calls. */
export async function eachMs(count: number, act: (n: number) => unknown): Promise<number[]> {
  const took: number[] = [];
  for (let n = 0; n < count; n++) took.push(await elapsedMs(() => act(n)));
  return took;
}

/** The calls per second that `callers` complete together, each calling again as soon as it can. */
export async function callsPerSecond(act: () => unknown, forMs: number, callers = 1): Promise<number> {
  const started = performance.now();
  let done = 0;
  const call = async (): Promise<void> => {
    for (; performance.now() - started < forMs; done++) await act();
  };
  await Promise.all(Array.from({ length: callers }, call));
  return (done * 1000) / (performance.now() - started);
}

/** Calls `probe` again and again until `work` settles, and returns the seconds of the slowest call. */
export async function slowestDuring(
  work: Promise<unknown>,
  probe: () => unknown,
  pauseMs: number,
): Promise<number> {
  let isDone = false;
  let slowestMs = 0;
  const end = (): boolean => (isDone = true);
  work.then(end, end);
  for (; !isDone; await wait(pauseMs)) slowestMs = Math.max(slowestMs, await elapsedMs(probe));
  return slowestMs / 1000;
}

/** The CPU time of a gateway or a comparison server, as reported by the kernel. */
import { readFileSync } from 'node:fs';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { listProcesses } from './bench-gateway.ts';
import { sumOverTree } from './process-tree.ts';

const TICK_MS = 10; // USER_HZ. Unlike the more precise per-thread times, this counter includes threads that have exited.

/** Milliseconds so far, including children that have exited. */
export function ownTime(pid: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
  const ticks = stat
    .slice(stat.lastIndexOf(')') + 2)
    .split(' ')
    .slice(11, 15);
  return ticks.reduce((sum, count) => sum + Number(count), 0) * TICK_MS;
}

/** Milliseconds so far, including all descendants. */
export const treeTime = (pid: number): number => sumOverTree(pid, ownTime);

/** Unlike `ownTime`, exact to the nanosecond. */
export const threadTime = (pid: number, thread: number | string = pid): number =>
  Number.parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'latin1'), 10) / 1e6;

/** Milliseconds in all threads of a process, and in its main thread. */
export interface ProcessTime {
  readonly all: number;
  readonly main: number;
}

/** Makes `web` index and count the traces now, since that is part of a message's cost. */
async function indexTraces({ admin }: Gateway): Promise<void> {
  await admin.query('mails.list', { limit: 1 });
  await admin.query('mails.flow', {});
}

/** Runs the gateway's turn of a round. Its traces are indexed afterwards, so that this does not slow down the next server. */
export async function runTurn<T>(gateway: Gateway, work: () => Promise<T>): Promise<T> {
  const result = await work();
  await indexTraces(gateway);
  return result;
}

/** Milliseconds so far in all processes, once the traces are indexed. */
export async function gatewayTime(gateway: Gateway): Promise<number> {
  await indexTraces(gateway);
  return treeTime(gateway.process().pid!);
}

/** The time of each process for `work`, and for the traces that it leaves. */
export async function timesDuring(
  gateway: Gateway,
  work: () => Promise<unknown>,
): Promise<Map<string, ProcessTime>> {
  await indexTraces(gateway);
  // The children of `protect` read documents. Those of the supervisor are listed themselves.
  const allTime = (name: string, pid: number): number => (name === 'start' ? ownTime(pid) : treeTime(pid));
  const before = [...listProcesses(gateway)].map(
    ([name, pid]) => [name, pid, allTime(name, pid), threadTime(pid)] as const,
  );
  await work();
  await indexTraces(gateway);
  return new Map(
    before.map(([name, pid, allMs, mainMs]) => {
      const main = threadTime(pid) - mainMs;
      return [name, { all: Math.max(main, allTime(name, pid) - allMs), main }];
    }),
  );
}

/** Milliseconds per item for `count` items of `work`, in all processes or `only` one. Also prints a breakdown by process. */
export async function measureCost(
  what: string,
  gateway: Gateway,
  count: number,
  work: () => Promise<unknown>,
  only?: string,
): Promise<number> {
  const own = [...(await timesDuring(gateway, work))].map(([name, { all }]) => ({ name, ms: all / count }));
  const sum = own.reduce((all, { ms }) => all + ms, 0);
  const parts = own.filter(({ ms }) => ms >= sum / 100).map(({ name, ms }) => `${name} ${ms.toFixed(2)}`);
  console.error(`${what}: ${sum.toFixed(2)} ms (${parts.join(', ')})`);
  return only === undefined ? sum : own.find(({ name }) => name === only)!.ms;
}

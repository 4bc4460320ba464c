/** The memory of processes in megabytes, as reported by the kernel. */
import { readFileSync, writeFileSync } from 'node:fs';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { listProcesses } from './bench-gateway.ts';
import { sumOverTree } from './process-tree.ts';

const fieldMb = (path: string, field: string): number =>
  Number(new RegExp(`^${field}:\\s+(\\d+) kB`, 'm').exec(readFileSync(path, 'utf8'))?.[1]) / 1000;

export const residentMb = (pid: number): number => fieldMb(`/proc/${pid}/status`, 'VmRSS');

/** Since the process started, or since `resetPeak`. */
export const peakMb = (pid: number): number => fieldMb(`/proc/${pid}/status`, 'VmHWM');

export const resetPeak = (pid: number): void => writeFileSync(`/proc/${pid}/clear_refs`, '5');

/**
 * The proportional set size of all processes: a page that n processes share counts 1/n in each. `Pss_Anon` excludes
 * files, such as those that LevelDB maps, which the kernel can evict at any time.
 */
export const gatewayMb = (gateway: Gateway, field: 'Pss' | 'Pss_Anon'): number =>
  [...listProcesses(gateway).values()].reduce(
    (sum, pid) => sum + fieldMb(`/proc/${pid}/smaps_rollup`, field),
    0,
  );

/** The PSS of one process. One that is exiting has none. */
export const ownMb = (pid: number): number => fieldMb(`/proc/${pid}/smaps_rollup`, 'Pss') || 0;

/** The PSS of a process and all its descendants, such as the readers of documents. */
export const treeMb = (pid: number): number => sumOverTree(pid, ownMb);

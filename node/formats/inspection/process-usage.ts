/** Measures a child process from outside, so that its limits hold whatever it does. */
import { readFileSync, writeFileSync } from 'node:fs';

/** proc_pid_stat(5): the positions of `utime` and `stime` after the command name. They count clock ticks. */
const USER_TIME_FIELD = 11;
const SYSTEM_TIME_FIELD = 12;
const TICK_MS = 10;

/** Measures the processor time that a process uses from now on, or the elapsed time if the system has no `/proc`. */
export function startCpuClock(pid: number | undefined): () => number {
  const startMs = performance.now();
  const before = readCpuTimeMs(pid);
  let usedMs = 0;
  return () => {
    const elapsedMs = performance.now() - startMs;
    if (before === null) return elapsedMs;
    usedMs = Math.max(usedMs, (readCpuTimeMs(pid) ?? before) - before);
    return Math.min(usedMs, elapsedMs); // With several threads, CPU time can exceed elapsed time.
  };
}

function readCpuTimeMs(pid: number | undefined): number | null {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return (Number(fields[USER_TIME_FIELD]) + Number(fields[SYSTEM_TIME_FIELD])) * TICK_MS;
  } catch {
    return null;
  }
}

/** Zero if the process has exited, or if the system has no `/proc`. */
export function readResidentMb(pid: number | undefined): number {
  try {
    const sizes = readFileSync(`/proc/${pid}/status`, 'latin1').matchAll(/^Vm(?:RSS|Swap):\s*(\d+) kB/gm);
    return [...sizes].reduce((sum, [, kilobytes]) => sum + Number(kilobytes), 0) / 1024;
  } catch {
    return 0;
  }
}

/** If the host runs out of memory, the kernel ends this process first. */
export function preferForOomKill(pid: number | undefined): void {
  try {
    writeFileSync(`/proc/${pid}/oom_score_adj`, '1000');
  } catch {
    // The system does not allow it. The limit on memory still applies.
  }
}

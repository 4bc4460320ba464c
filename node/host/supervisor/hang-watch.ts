/** Notices that a process with a heartbeat has hung, rather than being busy or waiting for a disk. */
import { readFileSync } from 'node:fs';
import { isSilent } from '#node/platform/ipc/heartbeat.ts';

const CHECK_INTERVAL_MS = 10_000;
/** Checks are counted instead of time, so that pausing the whole machine does not look like a hang. */
const IDLE_CHECKS_MAX = 12;
/** A restart would only begin a long computation again, so it must have become implausibly long. */
const BUSY_CHECKS_MAX = 180;

/** What the main thread of a process is doing. */
export interface Activity {
  /** As in proc_pid_stat(5): `R` is running or waiting for a CPU, and `D` is waiting for a disk. */
  readonly state: string;
  readonly cpuTicks: number;
}

/** Null if it cannot be read. */
export function readActivity(pid: number | null): Activity | null {
  try {
    const stat = readFileSync(`/proc/${pid}/task/${pid}/stat`, 'utf8');
    const [state = '', ...fields] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    const [userTicks, systemTicks] = fields.slice(10, 12);
    return { state, cpuTicks: Number(userTicks) + Number(systemTicks) };
  } catch {
    return null;
  }
}

/**
 * Calls `onHang` after two minutes without a beat or any activity, or after half an hour of computing without a beat.
 * Waiting for a disk does not count. Returns a function that stops watching.
 */
export function watchForHang(
  socket: string,
  getActivity: () => Activity | null,
  onHang: (silentMs: number) => void,
  intervalMs = CHECK_INTERVAL_MS,
): () => void {
  let checks = { silent: 0, idle: 0, busy: 0 };
  let previous: Activity | null = null;
  let isStopped = false;

  async function check(): Promise<void> {
    if (!(await isSilent(socket, intervalMs))) {
      checks = { silent: 0, idle: 0, busy: 0 };
      return;
    }
    const activity = getActivity();
    const isIdle = activity !== null && activity.state !== 'R' && activity.cpuTicks === previous?.cpuTicks;
    previous = activity;
    checks.silent += 1;
    if (activity?.state === 'D') checks.idle = 0;
    else if (isIdle) checks.idle += 1;
    else checks = { ...checks, idle: 0, busy: checks.busy + 1 };
    if (isStopped || (checks.idle < IDLE_CHECKS_MAX && checks.busy < BUSY_CHECKS_MAX)) return;
    stop();
    onHang((checks.silent + 1) * intervalMs);
  }

  function stop(): void {
    isStopped = true;
    clearInterval(timer);
  }

  const timer = setInterval(check, intervalMs).unref();
  return stop;
}

/**
 * Distinguishes a slow process from a hung one. Elapsed time is no criterion, because it depends on the machine and its load.
 * A process hangs if it does nothing for two minutes, or if it uses up its allowance of CPU time without advancing.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';

const TICK_MS = 10; // USER_HZ is 100 on every architecture that Node.js runs on.
const IDLE_MS_MAX = 2 * MINUTE_MS;
/** Many times what any step of a start needs. */
const CPU_MS_MAX = 3 * MINUTE_MS;
const CHECK_INTERVAL_MS = 1000;
/** Timers and polling take less than this share of a core. */
const WORKING_CPU_SHARE = 0.03;
/** Waiting for a CPU or a disk is charged as this share of a core, so that every wait ends. */
const CHARGED_CPU_SHARE_MIN = 0.1;

export interface Activity {
  /** Whether a thread is running, or waiting for a CPU or a disk. */
  readonly isRunnable: boolean;
  /** Stopped by a signal, as tools that limit the CPU do many times a second. */
  readonly isStopped?: boolean;
  readonly cpuMs: number;
}

/** `idle`: it has done nothing. `busy`: it has been working, but has not advanced. */
export interface Hang {
  readonly kind: 'idle' | 'busy';
  /** The time since it last advanced. */
  readonly stalledMs: number;
}

export interface ProgressWatch {
  getActivity(): Activity | null;
  /** Whether there has been a sign of progress, such as a report or a heartbeat, since the previous check. */
  hasAdvanced?(): boolean | Promise<boolean>;
  onHang(hang: Hang): void;
  /** The CPU time that it may use without advancing. */
  readonly cpuMsMax?: number;
  /** The time that one check stands for. */
  readonly intervalMs?: number;
}

/** The fields after the command name, as in proc_pid_stat(5). */
function readStat(path: string): string[] {
  const stat = readFileSync(`${path}/stat`, 'utf8');
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ');
}

function readChildren(thread: string): number[] {
  try {
    return readFileSync(`${thread}/children`, 'utf8').split(' ').filter(Boolean).map(Number);
  } catch {
    return []; // Not every kernel has this file.
  }
}

function readProcessTree(pid: number): Activity[] {
  try {
    const stat = readStat(`/proc/${pid}`);
    const [userTicks, systemTicks] = stat.slice(11, 13);
    const threads = readdirSync(`/proc/${pid}/task`).map((id) => `/proc/${pid}/task/${id}`);
    const isRunnable = threads.some((thread) => ['R', 'D'].includes(readStat(thread)[0] ?? ''));
    const own = {
      isRunnable,
      isStopped: stat[0] === 'T',
      cpuMs: (Number(userTicks) + Number(systemTicks)) * TICK_MS,
    };
    return [own, ...threads.flatMap(readChildren).flatMap(readProcessTree)];
  } catch {
    return []; // It has exited, or is hidden from this user.
  }
}

/** The combined activity of these processes and their descendants. Null if none of them can be read. */
export function readActivity(...pids: readonly (number | null | undefined)[]): Activity | null {
  const activities = pids.flatMap((pid) => (pid ? readProcessTree(pid) : []));
  if (activities.length === 0) return null;
  return {
    isRunnable: activities.some(({ isRunnable }) => isRunnable),
    isStopped: activities.some(({ isStopped }) => isStopped),
    cpuMs: activities.reduce((sum, { cpuMs }) => sum + cpuMs, 0),
  };
}

/** A process that cannot be read gets the benefit of the doubt. */
function isWorking(activity: Activity | null, cpuShare: number): boolean {
  if (activity === null || activity.isRunnable) return true;
  return activity.isStopped ? cpuShare > 0 : cpuShare >= WORKING_CPU_SHARE;
}

/** Accounts for the checks since a process last advanced. */
class Stall {
  readonly #intervalMs: number;
  readonly #cpuMsMax: number;
  #stalledMs = 0;
  #idleMs = 0;
  #chargedMs = 0;
  #previous: Activity | null = null;

  constructor({ cpuMsMax, intervalMs }: { cpuMsMax: number; intervalMs: number }) {
    this.#intervalMs = intervalMs;
    this.#cpuMsMax = cpuMsMax;
  }

  /** Adds one check. Returns the hang, if the stall has become one. */
  record(activity: Activity | null): Hang | null {
    const intervalMs = this.#intervalMs;
    const previous = this.#previous;
    // The sum jumps when a process starts or exits.
    const usedMs =
      activity && previous ? Math.min(Math.max(activity.cpuMs - previous.cpuMs, 0), intervalMs) : 0;
    this.#previous = activity;
    this.#stalledMs += intervalMs;
    if (isWorking(activity, usedMs / intervalMs)) {
      // Not reset, because on a busy machine even a process that only polls is often waiting for a CPU.
      this.#idleMs = Math.max(0, this.#idleMs - intervalMs);
      this.#chargedMs += Math.max(usedMs, intervalMs * CHARGED_CPU_SHARE_MIN);
    } else {
      this.#idleMs += intervalMs;
    }
    if (this.#idleMs < IDLE_MS_MAX && this.#chargedMs < this.#cpuMsMax) return null;
    return { kind: this.#idleMs < IDLE_MS_MAX ? 'busy' : 'idle', stalledMs: this.#stalledMs };
  }
}

/**
 * Calls `onHang` once. Checks are counted instead of time, so that pausing the whole machine does not look like a hang.
 * Returns a function that stops watching.
 */
export function watchProgress(watch: ProgressWatch): () => void {
  const { cpuMsMax = CPU_MS_MAX, intervalMs = CHECK_INTERVAL_MS } = watch;
  let stall = new Stall({ cpuMsMax, intervalMs });
  let isStopped = false;

  async function check(): Promise<void> {
    if (await watch.hasAdvanced?.()) {
      stall = new Stall({ cpuMsMax, intervalMs });
      return;
    }
    const hang = stall.record(watch.getActivity());
    if (isStopped || hang === null) return;
    stop();
    watch.onHang(hang);
  }

  function stop(): void {
    isStopped = true;
    clearInterval(timer);
  }

  const timer = setInterval(check, intervalMs).unref();
  return stop;
}

/** For the operator, as in "It has done nothing for 2 minutes". */
export function describeHang({ kind, stalledMs }: Hang): string {
  return kind === 'idle'
    ? `has done nothing for ${IDLE_MS_MAX / MINUTE_MS} minutes`
    : `has been busy for ${Math.round(stalledMs / MINUTE_MS)} minutes without making progress`;
}

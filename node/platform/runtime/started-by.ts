/** Detects what started this process, which decides whether `sealgate keys` runs the process or the command. */
import { fstatSync, readFileSync } from 'node:fs';
import { isatty } from 'node:tty';
import { isSocketActivated } from './unit.ts';

/** The supervisor's process id. Grandchildren inherit it, but have a different parent. */
export const SUPERVISOR_VARIABLE = 'SEALGATE_SUPERVISOR';

export const STOP_WAIT_MS = 20_000; // Time to finish sessions and deliveries before SIGKILL. The spool is safe either way.

export function isSupervised(): boolean {
  return process.env[SUPERVISOR_VARIABLE] === String(process.ppid) || isSocketActivated();
}

/** The supervisor exited before this process came up, so it must not take resources that its successor needs. */
export function isOrphaned(): boolean {
  return process.channel !== undefined && SUPERVISOR_VARIABLE in process.env && !isSupervised();
}

const INIT_PID = 1;
/** Service managers, in addition to process 1. */
const SERVICE_MANAGERS =
  'systemd runsv s6-supervise supervise supervisord tini dumb-init docker-init catatonit'.split(' ');

/** Whether this process was started as a service, directly or through the launcher. */
export function isStartedAsService(): boolean {
  if (isatty(0)) return false;
  const isLaunched = process.env.SEALGATE_LAUNCHER === String(process.ppid); // deploy/sealgate.mjs
  const startedPid = isLaunched ? process.ppid : process.pid;
  const parentPid = isLaunched ? readParentPid(startedPid) : process.ppid;
  // systemd 248 and later set SYSTEMD_EXEC_PID to the process they started (systemd.exec(5)).
  if (startedPid === INIT_PID || startedPid === Number(process.env.SYSTEMD_EXEC_PID)) return true;
  return isServiceManager(parentPid) || writesToJournal();
}

function readParentPid(pid: number): number {
  return Number(/^PPid:\s*(\d+)/m.exec(readProcFile(pid, 'status'))?.[1]);
}

function isServiceManager(pid: number): boolean {
  return pid === INIT_PID || SERVICE_MANAGERS.includes(readProcFile(pid, 'comm').trim());
}

/**
 * Detects a service started through a shell script, by JOURNAL_STREAM (systemd.exec(5)). A script that lists keys
 * captures the output instead.
 */
function writesToJournal(): boolean {
  const { dev, ino } = fstatSync(1);
  return process.env.JOURNAL_STREAM === `${dev}:${ino}`;
}

function readProcFile(pid: number, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8');
  } catch {
    return ''; // It has exited, or belongs to another user.
  }
}

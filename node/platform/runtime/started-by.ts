/** Who has started this process: that decides whether `sealgate keys` is a process of the gateway or a command. */
import { fstatSync, readFileSync } from 'node:fs';
import { isatty } from 'node:tty';
import { isStartedBySocket } from './unit.ts';

/** Names the supervisor to its processes; their own children inherit it, and have another parent. */
export const SUPERVISOR_VARIABLE = 'SEALGATE_SUPERVISOR';

export const STOP_WAIT_MS = 20_000; // Sessions and deliveries under way finish in this time; then SIGKILL, the spool is safe.

export function isSupervised(): boolean {
  return process.env[SUPERVISOR_VARIABLE] === String(process.ppid) || isStartedBySocket();
}

/** Its supervisor ended before it came up: it must not take what the next one is about to use. */
export function isAbandoned(): boolean {
  return process.channel !== undefined && SUPERVISOR_VARIABLE in process.env && !isSupervised();
}

/** What starts services and waits for their end, beside the first process of the machine or container. */
const MANAGERS =
  'systemd runsv s6-supervise supervise supervisord tini dumb-init docker-init catatonit'.split(' ');

/** As a service, directly or by the launcher; never from a terminal. */
export function isUnit(): boolean {
  if (isatty(0)) return false;
  const isLaunched = process.env.SEALGATE_LAUNCHER === String(process.ppid); // deploy/sealgate.mjs
  const started = isLaunched ? process.ppid : process.pid;
  const by = isLaunched ? Number(/^PPid:\s*(\d+)/m.exec(procFile(started, 'status'))?.[1]) : process.ppid;
  return (
    // systemd.exec(5): SYSTEMD_EXEC_PID is whom systemd has started, from version 248 on.
    [1, Number(process.env.SYSTEMD_EXEC_PID)].includes(started) ||
    by === 1 ||
    MANAGERS.includes(procFile(by, 'comm').trim()) ||
    writesToJournal()
  );
}

/** A service behind a shell script; one that lists keys keeps what it reads. systemd.exec(5): JOURNAL_STREAM. */
function writesToJournal(): boolean {
  const { dev, ino } = fstatSync(1);
  return process.env.JOURNAL_STREAM === `${dev}:${ino}`;
}

function procFile(pid: number, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8');
  } catch {
    return ''; // It has ended, or belongs to somebody else.
  }
}

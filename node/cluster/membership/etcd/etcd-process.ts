/**
 * Runs an etcd member as a detached process. It survives an exit or kill of the gateway, is adopted after a restart,
 * and is stopped only on request.
 *
 * The given directory holds `etcd.pid` (the process id and the kernel's start time, which guards against pid reuse) and
 * `etcd.log` (etcd's stderr). In the Debian package etcd is a separate service. Any other systemd unit must set
 * `KillMode=process` to let it survive.
 */

import { spawn } from 'node:child_process';
import { closeSync, mkdirSync, openSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';
import { connectToUnit, isPackaged, writeUnitVariables } from '#node/platform/runtime/unit.ts';

const UNIT_START_TIMEOUT_MS = 20_000;
const PID_FILE = 'etcd.pid';
const LOG_FILE = 'etcd.log';
const LOG_BYTES_MAX = 16 * 1024 * 1024; // A larger log is rotated at the next start. This is about a year of output from a healthy member.
const POLL_MS = 50;
const LOG_TAIL_CHARS = 256 * 1024; // A panic writes the stacks of several hundred goroutines.
const BROKEN_DATA_PATTERN =
  /is out of range|corrupt|crc mismatch|checksum|unexpected EOF|invalid database|file size too small|failed to (?:read|open|recover|load)\b.*\b(?:wal|snap|db|database|backend)/i;
/** Field numbers in proc(5) stat. */
const STATE_FIELD = 3;
const START_TIME_FIELD = 22;
const MESSAGE_CHARS_MAX = 300; // One line of status output.

export interface EtcdProcess {
  readonly pid: number;
  /** True if it was already running. */
  readonly adopted: boolean;
}

export interface EtcdCommand {
  readonly binary: string;
  readonly args: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  /** Holds the pid file and the log. Created with mode 0700. */
  readonly folder: string;
  /**
   * It must outlive this process even if that is a service whose children are killed with it. Only one such etcd can
   * run at a time.
   */
  readonly persistent?: boolean;
}

/** Adopts the member running for this directory, or starts one. Throws if the program cannot be started. */
export async function ensureEtcd(command: EtcdCommand): Promise<EtcdProcess> {
  const runningPid = findEtcdPid(command.folder);
  if (runningPid !== null) return { pid: runningPid, adopted: true };
  const { folder, binary, args, environment } = command;
  mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  const log = openLog(join(folder, LOG_FILE));
  try {
    if (command.persistent && isPackaged()) return { pid: await startUnit(command), adopted: false };
    const child = spawn(binary, args, {
      detached: true,
      stdio: ['ignore', log, log],
      env: environment,
      cwd: folder,
    });
    await new Promise<void>((resolve, reject) => {
      child.once('spawn', resolve);
      child.once('error', reject);
    });
    child.unref();
    const pid = child.pid!;
    try {
      replaceFile(join(folder, PID_FILE), `${pid} ${readStartTime(pid) ?? ''}\n`, FILE_MODE);
    } catch (error) {
      child.kill('SIGKILL'); // Without a pid file (the disk is full) it could not be found again and would keep the ports.
      throw error;
    }
    return { pid, adopted: false };
  } finally {
    closeSync(log);
  }
}

/** The shell execs etcd, so it knows the pid in advance. It adds the start time in the form that `readStartTime` reads. */
const UNIT_START_SCRIPT = `cd "$0" && echo "$$ $(cut -d ' ' -f 22 /proc/$$/stat)" >${PID_FILE}.tmp && mv ${PID_FILE}.tmp ${PID_FILE} && exec "$@" >>${LOG_FILE} 2>&1 3<&-`;

async function startUnit({ folder, binary, args, environment }: EtcdCommand): Promise<number> {
  const variables = Object.entries(environment).map(([name, value]) => `${name}=${value}`);
  writeUnitVariables(join(dirname(folder), 'etcd.words'), [
    ...variables,
    'sh',
    '-c',
    UNIT_START_SCRIPT,
    folder,
    binary,
    ...args,
  ]);
  rmSync(join(folder, PID_FILE), { force: true });
  const deadlineMs = performance.now() + UNIT_START_TIMEOUT_MS;
  while (performance.now() < deadlineMs) {
    // The connection only activates the unit and is never accepted. systemd drops it when etcd exits, including while
    // the previous one is still exiting, so keep retrying.
    const connection = connectToUnit('etcd').on('error', () => {});
    await sleep(POLL_MS);
    connection.destroy();
    const [pid] = readOrEmpty(join(folder, PID_FILE)).split(' ');
    if (pid) return Number(pid);
  }
  throw new Error('its service failed to start; see journalctl -u sealgate-etcd');
}

/** The pid of the member started for this directory, or null if it is not running. */
export function findEtcdPid(folder: string): number | null {
  const [pid, startTime] = readOrEmpty(join(folder, PID_FILE)).trim().split(' ');
  if (!pid || !startTime || readStartTime(Number(pid)) !== startTime) return null;
  return Number(pid);
}

/** etcd's last log line without its timestamp; empty if there is none. */
export function lastEtcdLogLine(folder: string): string {
  const last = readOrEmpty(join(folder, LOG_FILE)).trimEnd().split('\n').at(-1) ?? '';
  try {
    const { msg, error } = JSON.parse(last) as { msg?: string; error?: string };
    return [msg, error].filter(Boolean).join(': ').slice(0, MESSAGE_CHARS_MAX);
  } catch {
    // The format of etcd 3.4 before its logger is initialised.
    return last.replace(/^[\d-]+ [\d:.]+ \w \| /, '').slice(0, MESSAGE_CHARS_MAX);
  }
}

/** The version that etcd logged at its last start; empty if there is none. */
export function lastLoggedVersion(folder: string): string {
  const starts = readOrEmpty(join(folder, LOG_FILE)).matchAll(/"etcd-version":"([^"]+)"/g);
  return [...starts].at(-1)?.[1] ?? '';
}

/**
 * Returns etcd's message if it last exited because its data is unusable: torn by a machine crash, or older than what it
 * acknowledged to the others, as in a copied or restored directory. Otherwise returns null.
 */
export function findCorruptionMessage(folder: string): string | null {
  const lines = readOrEmpty(join(folder, LOG_FILE)).slice(-LOG_TAIL_CHARS).trimEnd().split('\n').reverse();
  for (const line of lines) {
    if (/"msg":"starting etcd server"/.test(line)) return null; // Earlier lines belong to a previous run.
    const message =
      /"level":"(?:panic|fatal)".*?"msg":"((?:[^"\\]|\\.)*)"/.exec(line)?.[1] ??
      /^panic: (.*)/.exec(line)?.[1];
    if (message !== undefined && BROKEN_DATA_PATTERN.test(message))
      return message.slice(0, MESSAGE_CHARS_MAX);
  }
  return null;
}

/** Stops etcd gracefully, and kills it after `graceMs`. Returns false if it was not running. */
export async function stopEtcd(folder: string, graceMs: number): Promise<boolean> {
  const pid = findEtcdPid(folder);
  if (pid === null) return false;
  process.kill(pid, 'SIGTERM');
  const deadlineMs = performance.now() + graceMs;
  while (findEtcdPid(folder) !== null) {
    if (performance.now() > deadlineMs) process.kill(pid, 'SIGKILL');
    await sleep(POLL_MS);
  }
  rmSync(join(folder, PID_FILE), { force: true });
  return true;
}

/** The start time in clock ticks since boot. Returns null if the process is gone or has exited. */
function readStartTime(pid: number): string | null {
  const stat = readOrEmpty(`/proc/${pid}/stat`);
  const [state, ...fields] = stat.slice(stat.lastIndexOf(')') + 2).split(' '); // The name before it may contain spaces.
  const hasExited = stat === '' || state === 'Z' || state === 'X';
  return hasExited ? null : (fields[START_TIME_FIELD - STATE_FIELD - 1] ?? null);
}

function openLog(path: string): number {
  try {
    if (statSync(path).size > LOG_BYTES_MAX) renameSync(path, `${path}.1`);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  }
  return openSync(path, 'a', FILE_MODE);
}

/** Returns an empty string if the file cannot be read. */
function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

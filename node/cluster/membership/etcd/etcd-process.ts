/**
 * An etcd member as a process of its own: started detached, found again by the next gateway, ended only on request. A
 * gateway that ends or is killed takes nothing with it.
 *
 * In the folder given: `etcd.pid` (process id and the kernel's start time, so that a reused id is nobody) and
 * `etcd.log`, what etcd writes to stderr. In the Debian package it is a service of its own. Another unit of systemd must let it live
 * (`KillMode=process`).
 */

import { spawn } from 'node:child_process';
import {
  closeSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';

import { connectToUnit, isPackaged, writeUnitVariables } from '#node/platform/runtime/unit.ts';

const UNIT_START_MS = 20_000;
const PID_FILE = 'etcd.pid';
const LOG_FILE = 'etcd.log';
const LOG_BYTES_MAX = 16 * 1024 * 1024; // Moved aside at the next start; about a year of an undisturbed member.
const ASK_EVERY_MS = 50;
const END_CHARS_MAX = 256 * 1024; // A panic writes the stacks of some hundred routines.
const DATA_WORDS =
  /is out of range|corrupt|crc mismatch|checksum|unexpected EOF|invalid database|file size too small|failed to (?:read|open|recover|load)\b.*\b(?:wal|snap|db|database|backend)/i;
const WORDS_MAX = 300; // Characters; one line of a status.

export interface EtcdProcess {
  readonly pid: number;
  /** True when it ran already. */
  readonly adopted: boolean;
}

export interface EtcdCommand {
  /** Path of the program. */
  readonly binary: string;
  readonly line: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  /** Holds pid file and log; created 0700. */
  readonly folder: string;
  /** It outlives this process also where that is a service, whose children end with it. One at a time. */
  readonly lasts?: boolean;
}

/** The member that runs for this folder, or a new one. Throws when the program cannot be started at all. */
export async function ensureEtcd(command: EtcdCommand): Promise<EtcdProcess> {
  const running = runningEtcd(command.folder);
  if (running !== null) return { pid: running, adopted: true };
  const { folder, binary, line, environment } = command;
  mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  const log = openLog(join(folder, LOG_FILE));
  try {
    if (command.lasts && isPackaged()) return { pid: await startUnit(command), adopted: false };
    const child = spawn(binary, line, {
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
      writeWhole(join(folder, PID_FILE), `${pid} ${startTimeOf(pid) ?? ''}\n`);
    } catch (error) {
      child.kill('SIGKILL'); // The disk is full: nobody would find it again, and it would keep the ports.
      throw error;
    }
    return { pid, adopted: false };
  } finally {
    closeSync(log);
  }
}

/** The shell becomes etcd, so it knows the id beforehand; it adds the start time as `startTimeOf` reads it. */
const AS_UNIT = `cd "$0" && echo "$$ $(cut -d ' ' -f 22 /proc/$$/stat)" >${PID_FILE}.tmp && mv ${PID_FILE}.tmp ${PID_FILE} && exec "$@" >>${LOG_FILE} 2>&1 3<&-`;

async function startUnit({ folder, binary, line, environment }: EtcdCommand): Promise<number> {
  const variables = Object.entries(environment).map(([name, value]) => `${name}=${value}`);
  writeUnitVariables(join(dirname(folder), 'etcd.words'), [
    ...variables,
    'sh',
    '-c',
    AS_UNIT,
    folder,
    binary,
    ...line,
  ]);
  rmSync(join(folder, PID_FILE), { force: true });
  for (const endMs = performance.now() + UNIT_START_MS; performance.now() < endMs; ) {
    // Nobody takes the connection: when etcd has ended, systemd drops it. So it does while the one before is still ending.
    const call = connectToUnit('etcd').on('error', () => {});
    await pause(ASK_EVERY_MS);
    call.destroy();
    const [pid] = read(join(folder, PID_FILE)).split(' ');
    if (pid) return Number(pid);
  }
  throw new Error('its service does not start; see journalctl -u sealgate-etcd');
}

/** Process id of the member that was started for this folder, while it lives. */
export function runningEtcd(folder: string): number | null {
  const [pid, startTime] = read(join(folder, PID_FILE)).trim().split(' ');
  if (!pid || !startTime || startTimeOf(Number(pid)) !== startTime) return null;
  return Number(pid);
}

/** What it wrote last, without the time; empty when it wrote nothing. */
export function lastLogLines(folder: string): string {
  const last = read(join(folder, LOG_FILE)).trimEnd().split('\n').at(-1) ?? '';
  try {
    const { msg, error } = JSON.parse(last) as { msg?: string; error?: string };
    return [msg, error].filter(Boolean).join(': ').slice(0, WORDS_MAX);
  } catch {
    return last.replace(/^[\d-]+ [\d:.]+ \w \| /, '').slice(0, WORDS_MAX); // etcd 3.4 before its logger is there.
  }
}

/**
 * Why the one before ended, when it was because its data cannot be used: torn by a crash of the machine, or older than what it
 * has promised the others, as a copied or restored folder is. Null: another reason, or none is known.
 */
export function brokenData(folder: string): string | null {
  const lines = read(join(folder, LOG_FILE)).slice(-END_CHARS_MAX).trimEnd().split('\n').reverse();
  for (const line of lines) {
    if (/"msg":"starting etcd server"/.test(line)) return null; // What is above belongs to an earlier one.
    const words =
      /"level":"(?:panic|fatal)".*?"msg":"((?:[^"\\]|\\.)*)"/.exec(line)?.[1] ??
      /^panic: (.*)/.exec(line)?.[1];
    if (words !== undefined && DATA_WORDS.test(words)) return words.slice(0, WORDS_MAX);
  }
  return null;
}

/** Ends it in order, by force after `graceMs`. Returns false when none ran. */
export async function stopEtcd(folder: string, graceMs: number): Promise<boolean> {
  const pid = runningEtcd(folder);
  if (pid === null) return false;
  process.kill(pid, 'SIGTERM');
  const endMs = performance.now() + graceMs;
  while (runningEtcd(folder) !== null) {
    if (performance.now() > endMs) process.kill(pid, 'SIGKILL');
    await pause(ASK_EVERY_MS);
  }
  rmSync(join(folder, PID_FILE), { force: true });
  return true;
}

/** proc(5), stat: state is field 3, starttime (clock ticks since boot) field 22. Null: there is none, or it has ended. */
function startTimeOf(pid: number): string | null {
  const stat = read(`/proc/${pid}/stat`);
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return stat === '' || fields[0] === 'Z' || fields[0] === 'X' ? null : (fields[19] ?? null);
}

function openLog(path: string): number {
  try {
    if (statSync(path).size > LOG_BYTES_MAX) renameSync(path, `${path}.1`);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  }
  return openSync(path, 'a', FILE_MODE);
}

function writeWhole(path: string, content: string): void {
  writeFileSync(`${path}.tmp`, content, { mode: FILE_MODE });
  renameSync(`${path}.tmp`, path);
}

/** Empty when there is none. */
function read(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

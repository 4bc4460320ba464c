/**
 * A folder that stands for one machine of the demo pair, with its `sealgate.yaml`, data, log and processes. Every command
 * runs in a process group of its own, so that Ctrl-C does not reach it and `powerOff` ends all its children at once.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { stringify } from 'yaml';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import { findEtcdPid, stopEtcd } from '#node/cluster/membership/etcd/etcd-process.ts';
import { dataLayout, type Layout } from '#node/platform/config/layout.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';

const MAIN = fileURLToPath(new URL('../../../main.ts', import.meta.url));
const ETCD_STOP_TIMEOUT_MS = 5000;
const POLL_MS = 50;
/** What the supervisor and the cluster commands print while they are slow. */
const PROGRESS_LINE = /^(Starting|waiting:) /;
const LOG_TAIL_LINES = 10;

/**
 * Waits for the end of its input, then kills the process groups and the etcd members of the machine whose folder is `$0`. Field 22
 * of /proc/PID/stat is the start time, which guards against a reused process ID (etcd-process.ts).
 */
const WATCHDOG = `read -r _
for file in "$0"/*.group; do read -r group <"$file" && kill -KILL "-$group"; done
for file in "$0"/data/etcd/*/etcd.pid; do
  read -r pid started <"$file" && [ "$(cut -d ' ' -f 22 "/proc/$pid/stat")" = "$started" ] && kill -KILL "$pid"
done`;

export class Machine {
  readonly name: string;
  readonly layout: Layout;
  readonly logFile: string;
  readonly #folder: string;
  readonly #settingsFile: string;
  readonly #children = new Set<ChildProcess>();
  readonly #watchdog: ChildProcess;
  readonly #onProgress: (text: string) => void;
  #isClosed = false;

  constructor(parent: string, name: string, onProgress: (text: string) => void) {
    this.name = name;
    this.#onProgress = onProgress;
    this.#folder = join(parent, name);
    this.#settingsFile = join(this.#folder, 'sealgate.yaml');
    this.layout = dataLayout(join(this.#folder, 'data'));
    this.logFile = join(this.#folder, 'sealgate.log');
    mkdirSync(this.#folder);
    // Gateways and etcd would otherwise outlive a demo that is killed.
    this.#watchdog = spawn('/bin/sh', ['-c', WATCHDOG, this.#folder], {
      detached: true,
      stdio: ['pipe', 'ignore', 'ignore'],
    });
  }

  configure(settings: object): void {
    writeFileSync(this.#settingsFile, stringify({ node: this.name, data: 'data', ...settings }));
  }

  /** Starts `sealgate` with this machine's settings. */
  spawn(args: readonly string[]): ChildProcess {
    if (this.#isClosed) throw new CommandFailed('The demo pair is shutting down.');
    const child = spawn(process.execPath, [MAIN, ...args, '--config', this.#settingsFile], {
      cwd: this.#folder,
      detached: true,
      env: { ...process.env, NOTIFY_SOCKET: undefined },
    });
    for (const output of [child.stdout, child.stderr]) {
      output.on('data', (chunk: Buffer) => appendFileSync(this.logFile, chunk));
      createInterface(output).on('line', (line) => {
        if (PROGRESS_LINE.test(line)) this.#onProgress(`${this.name}: ${line}`);
      });
    }
    const groupFile = join(this.#folder, `${child.pid}.group`);
    writeFileSync(groupFile, `${child.pid}\n`);
    this.#children.add(child);
    child.once('exit', () => kill(-child.pid!));
    child.once('close', () => {
      rmSync(groupFile, { force: true });
      this.#children.delete(child);
    });
    return child;
  }

  /** Runs a command to its end. `input` keeps a token out of the process list. */
  async run(args: readonly string[], input = ''): Promise<void> {
    const child = this.spawn(args);
    let output = '';
    for (const stream of [child.stdout, child.stderr])
      stream?.on('data', (chunk: Buffer) => {
        output += chunk.toString('utf8');
      });
    child.stdin?.on('error', () => {}); // If the child exits without reading, its exit code reports that.
    child.stdin?.end(input);
    const [code, signal] = await once(child, 'close');
    if (code === 0) return;
    const outcome = signal ? `was ended by ${signal}` : 'failed';
    throw new CommandFailed(`${this.name}: sealgate ${args.join(' ')} ${outcome}:\n${output.trim()}`);
  }

  /** The end of the log, for an error message. */
  readLogTail(): string {
    return (readTextIfExists(this.logFile) ?? '').trimEnd().split('\n').slice(-LOG_TAIL_LINES).join('\n');
  }

  async stopEtcd(): Promise<void> {
    for (const folder of this.#etcdFolders()) await stopEtcd(folder, ETCD_STOP_TIMEOUT_MS);
  }

  /** Kills every process, including etcd, and resolves when all have gone. */
  async powerOff(): Promise<void> {
    const closed = [...this.#children].map((child) => once(child, 'close'));
    for (const child of this.#children) kill(-child.pid!);
    await Promise.all(closed);
    for (const folder of this.#etcdFolders()) {
      for (let pid = findEtcdPid(folder); pid !== null; pid = findEtcdPid(folder)) {
        kill(pid);
        await sleep(POLL_MS);
      }
    }
  }

  /** Powers off permanently. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.powerOff();
    if (this.#watchdog.kill()) await once(this.#watchdog, 'exit');
  }

  #etcdFolders(): string[] {
    const { etcd } = this.layout;
    return existsSync(etcd) ? readdirSync(etcd).map((name) => join(etcd, name)) : [];
  }
}

/** A negative id stands for a process group. */
function kill(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}

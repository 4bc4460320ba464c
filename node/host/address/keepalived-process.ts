/**
 * Runs one keepalived with its files in a folder of its own, so that it can run beside an administrator's keepalived.
 *
 * A keepalived that is killed leaves its addresses behind. They are therefore listed in a file before it starts, and
 * removed whenever it is not running.
 */

import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { existsSync, rmSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { isPackaged } from '#node/platform/runtime/unit.ts';
import type { LocalAddress } from '#node/platform/service-address/local-addresses.ts';

export const HELPER_FOLDER = '/run/sealgate-address';

const STOP_TIMEOUT_MS = 5000;
const SYSTEM_FOLDERS = ['/usr/local/sbin', '/usr/sbin', '/sbin', '/usr/bin', '/bin'];
const ENVIRONMENT = { PATH: SYSTEM_FOLDERS.join(delimiter) }; // Without systemd's variables, which keepalived would use.

export const findKeepalived = (): string | undefined =>
  SYSTEM_FOLDERS.map((folder) => join(folder, 'keepalived')).find((path) => existsSync(path));

export interface Keepalived {
  readonly addresses: readonly LocalAddress[];
  /** Null while it is running. Afterwards, how it ended. */
  readonly failure: string | null;
  /** One of its interfaces was deleted. If that is created again, keepalived stays a backup for ever. */
  readonly hasLostInterface: boolean;
  /** Reloads the configuration if it has changed. The addresses must be the same. */
  configure(config: string): void;
  /** Resolves when the addresses are released. */
  stop(): Promise<void>;
}

const addressListPath = (folder: string): string => join(folder, 'addresses.json');

/** The addresses that the keepalived of this folder may have assigned. */
export const readManagedAddresses = (folder: string): LocalAddress[] =>
  JSON.parse(readTextIfExists(addressListPath(folder)) ?? '[]') as LocalAddress[];

export async function removeStaleAddresses(folder: string): Promise<void> {
  for (const { cidr, device } of readManagedAddresses(folder))
    await promisify(execFile)('ip', ['address', 'delete', cidr, 'dev', device], { env: ENVIRONMENT }).catch(
      () => {}, // It is normally gone already.
    );
  rmSync(addressListPath(folder), { force: true });
}

function signalGroup({ pid }: ChildProcess, signal: NodeJS.Signals): void {
  try {
    if (pid !== undefined) process.kill(-pid, signal);
  } catch {
    // All of its processes have exited.
  }
}

interface KeepalivedSetup {
  readonly program: string;
  readonly folder: string;
  readonly log: Pick<Log, 'info'>;
}

export function startKeepalived(
  setup: KeepalivedSetup,
  addresses: readonly LocalAddress[],
  config: string,
): Keepalived {
  replaceFile(addressListPath(setup.folder), JSON.stringify(addresses));
  writeConfig(setup.folder, config);
  return new KeepalivedProcess(setup, addresses, config);
}

const configPath = (folder: string): string => join(folder, 'keepalived.conf');

function writeConfig(folder: string, config: string): void {
  replaceFile(configPath(folder), config, 0o644);
}

function spawnKeepalived({ program, folder }: KeepalivedSetup) {
  const pidFile = join(folder, 'keepalived.pid');
  const vrrpPidFile = join(folder, 'vrrp.pid');
  for (const stale of [pidFile, vrrpPidFile]) rmSync(stale, { force: true });
  const options = ['--dont-fork', '--dont-respawn', '--vrrp', '--log-console', '--no-syslog'];
  const files = [`--use-file=${configPath(folder)}`, `--pid=${pidFile}`, `--vrrp_pid=${vrrpPidFile}`];
  // With the parent-death signal, keepalived releases the addresses even if this process is killed. In the package
  // systemd ensures that, and its sandbox does not allow setpriv.
  const [command, ...args] = [...(isPackaged() ? [] : ['setpriv', '--pdeathsig', 'TERM']), program];
  return spawn(command!, [...args, ...options, ...files], {
    env: ENVIRONMENT,
    stdio: ['ignore', 'ignore', 'pipe'],
    detached: true,
  });
}

class KeepalivedProcess implements Keepalived {
  readonly addresses: readonly LocalAddress[];
  failure: string | null = null;
  hasLostInterface = false;
  readonly #setup: KeepalivedSetup;
  readonly #child: ChildProcess;
  readonly #exited = Promise.withResolvers<void>();
  #config: string;
  #lastLine = '';
  #isStarted = false;

  constructor(setup: KeepalivedSetup, addresses: readonly LocalAddress[], config: string) {
    const child = spawnKeepalived(setup);
    this.addresses = addresses;
    this.#setup = setup;
    this.#config = config;
    this.#child = child;
    createInterface({ input: child.stderr }).on('line', (line) => this.#handleLogLine(line));
    child.on('error', (error) => this.#handleExit(error.message));
    child.on('exit', (code, signal) =>
      this.#handleExit(signal ? `killed by ${signal}` : `exit status ${code}: ${this.#lastLine}`),
    );
  }

  configure(config: string): void {
    if (config === this.#config || !this.#isStarted) return; // Until it has started, SIGHUP would end it.
    this.#config = config;
    writeConfig(this.#setup.folder, config);
    this.#child.kill('SIGHUP');
  }

  async stop(): Promise<void> {
    this.#child.kill('SIGTERM');
    const timer = setTimeout(() => signalGroup(this.#child, 'SIGKILL'), STOP_TIMEOUT_MS);
    await this.#exited.promise;
    clearTimeout(timer);
    signalGroup(this.#child, 'SIGKILL');
    await removeStaleAddresses(this.#setup.folder);
  }

  #handleLogLine(line: string): void {
    const text = line.replace(/^.*?\d\d:\d\d:\d\d[ .\d]*: /, ''); // Without the time stamp.
    this.#isStarted ||= /Entering \w+ STATE/i.test(text);
    this.hasLostInterface ||= this.addresses.some(({ device }) => text === `Interface ${device} deleted`);
    if (!/^Stopp/.test(text)) this.#lastLine = text;
    this.#setup.log.info({ program: 'keepalived' }, text);
  }

  #handleExit(reason: string): void {
    this.failure ??= reason;
    this.#exited.resolve();
  }
}

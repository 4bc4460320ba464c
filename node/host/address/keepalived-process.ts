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

export function startKeepalived(
  { program, folder, log }: { program: string; folder: string; log: Pick<Log, 'info'> },
  addresses: readonly LocalAddress[],
  initialConfig: string,
): Keepalived {
  const configFile = join(folder, 'keepalived.conf');
  const pidFile = join(folder, 'keepalived.pid');
  const vrrpPidFile = join(folder, 'vrrp.pid');
  let config = initialConfig;
  let failure: string | null = null;
  let lastLine = '';
  let isStarted = false;
  let hasLostInterface = false;
  replaceFile(addressListPath(folder), JSON.stringify(addresses));
  replaceFile(configFile, config, 0o644);
  for (const stale of [pidFile, vrrpPidFile]) rmSync(stale, { force: true });
  const options = ['--dont-fork', '--dont-respawn', '--vrrp', '--log-console', '--no-syslog'];
  const files = [`--use-file=${configFile}`, `--pid=${pidFile}`, `--vrrp_pid=${vrrpPidFile}`];
  // With the parent-death signal, keepalived releases the addresses even if this process is killed. In the package
  // systemd ensures that, and its sandbox does not allow setpriv.
  const [command, ...args] = [...(isPackaged() ? [] : ['setpriv', '--pdeathsig', 'TERM']), program];
  const child = spawn(command!, [...args, ...options, ...files], {
    env: ENVIRONMENT,
    stdio: ['ignore', 'ignore', 'pipe'],
    detached: true,
  });
  createInterface({ input: child.stderr }).on('line', (line) => {
    const text = line.replace(/^.*?\d\d:\d\d:\d\d[ .\d]*: /, '');
    isStarted ||= /Entering \w+ STATE/i.test(text);
    hasLostInterface ||= addresses.some(({ device }) => text === `Interface ${device} deleted`);
    if (!/^Stopp/.test(text)) lastLine = text;
    log.info({ program: 'keepalived' }, text);
  });
  const exited = new Promise<void>((resolve) => {
    const finish = (reason: string): void => {
      failure ??= reason;
      resolve();
    };
    child.on('error', (error) => finish(error.message));
    child.on('exit', (code, signal) =>
      finish(signal ? `killed by ${signal}` : `exit status ${code}: ${lastLine}`),
    );
  });
  return {
    addresses,
    get failure() {
      return failure;
    },
    get hasLostInterface() {
      return hasLostInterface;
    },
    configure(next) {
      if (next === config || !isStarted) return; // Until it has started, SIGHUP would end it.
      config = next;
      replaceFile(configFile, config, 0o644);
      child.kill('SIGHUP');
    },
    async stop() {
      child.kill('SIGTERM');
      const timer = setTimeout(() => signalGroup(child, 'SIGKILL'), STOP_TIMEOUT_MS);
      await exited;
      clearTimeout(timer);
      signalGroup(child, 'SIGKILL');
      await removeStaleAddresses(folder);
    },
  };
}

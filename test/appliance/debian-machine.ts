/** A Debian of its own, started by its own systemd in a container without a network (systemd-nspawn). Needs root. */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from '../gateway/until.ts';

const BASE = '.build/debian.tar';
const PACKAGES = 'systemd,systemd-sysv,dbus,adduser,init-system-helpers,debconf,libstdc++6,curl,iproute2';
const START_MS = 120_000;
/** Not that of the tests: what it names lies on this machine. */
const env = { PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin' };

export interface DebianMachine {
  readonly folder: string;
  /** What a command prints there; throws with its errors when it fails. */
  run(command: string): string;
  start(command: string): { output(): Promise<string> };
  /** Off and on again, by its own systemd. */
  reboot(): Promise<void>;
  remove(): Promise<void>;
}

/** Made once from Debian's packages, then unpacked for each run. */
function baseSystem(): string {
  if (!existsSync(BASE)) {
    const words = ['--variant=minbase', '--mode=root', `--include=${PACKAGES}`, 'bookworm', BASE];
    execFileSync('mmdebstrap', words, { stdio: ['ignore', 'ignore', 'inherit'] });
  }
  return BASE;
}

export async function debianMachine(): Promise<DebianMachine> {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-debian-'));
  execFileSync('tar', ['-xf', baseSystem(), '-C', folder]);
  let { container, init } = await boot(folder);
  const inside = (command: string): string[] => ['-t', init, '-a', 'sh', '-c', command];
  const stop = async (): Promise<void> => {
    const gone = once(container, 'exit');
    spawnSync('nsenter', inside('systemctl poweroff'));
    await gone;
  };
  return {
    folder,
    run: (command) =>
      execFileSync('nsenter', inside(command), { encoding: 'utf8', env, stdio: ['ignore', 'pipe', 'pipe'] }),
    start(command) {
      const child = spawn('nsenter', inside(command), { env, stdio: ['ignore', 'pipe', 'inherit'] });
      let said = '';
      child.stdout.setEncoding('utf8').on('data', (text: string) => {
        said += text;
      });
      const ended = once(child, 'close');
      return { output: () => ended.then(() => said) };
    },
    async reboot() {
      await stop();
      ({ container, init } = await boot(folder));
    },
    async remove() {
      await stop();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

async function boot(folder: string) {
  const words = [
    '-D',
    folder,
    '--register=no',
    '--keep-unit',
    '--private-network',
    '--console=pipe',
    '--boot',
  ];
  const container = spawn('systemd-nspawn', words, { stdio: 'ignore' });
  let init = '';
  await until(
    () => {
      init = readFileSync(`/proc/${container.pid}/task/${container.pid}/children`, 'utf8').trim();
      if (init === '') return false;
      const { stdout } = spawnSync('nsenter', ['-t', init, '-a', 'systemctl', 'is-system-running'], {
        encoding: 'utf8',
      });
      return /running|degraded/.test(stdout);
    },
    START_MS,
    () => `no system in ${folder}`,
  );
  return { container, init };
}

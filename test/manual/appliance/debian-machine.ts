/** A separate Debian system, booted by its own systemd in a container without a network (systemd-nspawn). Needs root. */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { until } from '#test/support/gateway/until.ts';

/** What the package needs and recommends, and what the tests use. */
const PACKAGES = [
  'systemd',
  'systemd-sysv',
  'dbus',
  'adduser',
  'init-system-helpers',
  'debconf',
  'libstdc++6',
  'acl',
  'etcd-server',
  'iproute2',
  'curl',
  'openssl',
  'softhsm2',
];
const START_MS = 120_000;
const STOP_MS = 300_000;
/** systemd-nspawn(1), with `--keep-unit`. */
const REBOOT_EXIT_CODE = 133;
/** Not the tests' environment, whose paths refer to the host. */
const env = { PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin' };

/** Machines started in the same control group would share their services' groups and kill each other's processes. */
const getGroups = (folder: string): string[] =>
  ['', 'systemd', 'unified']
    .map((name) => join('/sys/fs/cgroup', name))
    .filter((tree) => existsSync(join(tree, 'cgroup.procs')))
    .map((tree) => join(tree, basename(folder)));
const IN_GROUPS =
  'for group in $GROUPS_OF_IT; do mkdir -p $group && echo $$ >$group/cgroup.procs; done; exec "$@"';

export interface DebianMachine {
  readonly folder: string;
  /** Returns the command's output on the machine. Throws with its error output if it fails. */
  run(command: string): string;
  start(command: string): { output(): Promise<string> };
  /** Reboots through the machine's own systemd. */
  reboot(): Promise<void>;
  /** Runs a command that ends the system, and boots it again. */
  bootAfter(command: string): Promise<'reboot' | 'shutdown'>;
  remove(): Promise<void>;
}

/** Built once from Debian's packages, then unpacked for each run. */
function baseSystem(more: readonly string[]): string {
  const packages = [...PACKAGES, ...more].join(',');
  const base = `.build/debian-${createHash('sha256').update(packages).digest('hex').slice(0, 8)}.tar`;
  if (!existsSync(base)) {
    const words = [
      '--variant=minbase',
      '--mode=root',
      `--include=${packages}`,
      'bookworm',
      `${base}.new.tar`,
    ];
    execFileSync('mmdebstrap', words, { stdio: ['ignore', 'ignore', 'inherit'] });
    renameSync(`${base}.new.tar`, base);
  }
  return base;
}

interface MachineOptions {
  /** A network namespace shared with other machines, as `/run/netns/NAME`. */
  readonly network?: string;
  /** Additional Debian packages. */
  readonly more?: readonly string[];
}

export async function debianMachine({ network, more = [] }: MachineOptions = {}): Promise<DebianMachine> {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-debian-'));
  execFileSync('tar', ['-xf', baseSystem(more), '-C', folder]);
  execFileSync('systemctl', ['--quiet', '--root', folder, 'disable', 'etcd.service'], { stdio: 'ignore' });
  writeFileSync(join(folder, 'etc/dpkg/dpkg.cfg.d/test'), 'force-unsafe-io\n'); // It would sync every file.
  let { container, init } = await boot(folder, network);
  const nsenterArgs = (command: string): string[] => ['-t', init, '-a', 'sh', '-c', command];
  const stop = async (command = 'systemctl poweroff'): Promise<'reboot' | 'shutdown'> => {
    const { stdout, stderr } = spawnSync('nsenter', nsenterArgs(command), { env, encoding: 'utf8' });
    await until(
      () => container.exitCode !== null,
      STOP_MS,
      () => `${command}\n${stdout}${stderr}`,
    );
    spawnSync('find', [...getGroups(folder), '-depth', '-type', 'd', '-delete']);
    return container.exitCode === REBOOT_EXIT_CODE ? 'reboot' : 'shutdown';
  };
  const bootAfter = async (command?: string): Promise<'reboot' | 'shutdown'> => {
    const how = await stop(command);
    ({ container, init } = await boot(folder, network));
    return how;
  };
  return {
    folder,
    run: (command) =>
      execFileSync('nsenter', nsenterArgs(command), {
        encoding: 'utf8',
        env,
        stdio: ['ignore', 'pipe', 'pipe'],
      }),
    start(command) {
      const child = spawn('nsenter', nsenterArgs(command), { env, stdio: ['ignore', 'pipe', 'inherit'] });
      let output = '';
      child.stdout.setEncoding('utf8').on('data', (text: string) => {
        output += text;
      });
      const ended = once(child, 'close');
      return { output: () => ended.then(() => output) };
    },
    async reboot() {
      await bootAfter();
    },
    bootAfter,
    async remove() {
      await stop();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

async function boot(folder: string, network: string | undefined) {
  const words = [
    '-D',
    folder,
    '--register=no',
    '--keep-unit',
    network === undefined ? '--private-network' : `--network-namespace-path=${network}`,
    '--capability=CAP_NET_ADMIN', // Otherwise it has this only with a private network.
    '--system-call-filter=landlock_create_ruleset landlock_add_rule landlock_restrict_self', // As on a real host.
    '--console=pipe',
    '--boot',
  ];
  const container = spawn('sh', ['-c', IN_GROUPS, 'sh', 'systemd-nspawn', ...words], {
    stdio: 'ignore',
    env: { ...env, GROUPS_OF_IT: getGroups(folder).join(' ') },
  });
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

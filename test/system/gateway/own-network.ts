/**
 * A sandbox for network tests, with its own network, host name and mount namespaces, its files in a scratch folder, and
 * a real systemd-networkd. The host is not modified.
 *
 * systemd itself cannot run there, so a script stands in for `systemctl`: it restarts that networkd and only records
 * requests for other services. No test therefore shows that timesyncd or resolved accept their files; timesyncd would
 * set the real clock.
 */
import assert from 'node:assert/strict';
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdirSync, mkdtempSync, readlinkSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { isListening } from '#node/platform/ipc/is-listening.ts';
import { until } from '#test/support/gateway/until.ts';
import { PROGRAM } from '#test/support/program.ts';

const WAIT_MS = 120_000;
const NAMESPACES = ['--net', '--uts', '--mount'];

/** Only root can create namespaces, and not in every container. */
export const mayHaveOwnNetwork = (): boolean =>
  process.getuid?.() === 0 && spawnSync('unshare', [...NAMESPACES, 'true']).status === 0;

/** A read-only /sys tells networkd that there is no udev to wait for. */
const SET_UP = `set -e
mount --bind "$1/run" /run
mount --bind "$1/etc/systemd/network" /etc/systemd/network
mount -t sysfs -o ro sysfs /sys
hostname old-name
ip link add lan0 type veth peer name spare0
ip link add other0 type veth peer name spare1
ip address add 203.0.113.5/24 dev other0
ip link set spare0 up
echo ready
exec cat`;

const systemctl = (root: string): string => `#!/bin/sh
echo "$*" >> ${root}/systemctl.log
[ "$2" = systemd-networkd ] && [ "$1" != is-active ] || exit 0
if [ -s ${root}/networkd.pid ]; then kill "$(cat ${root}/networkd.pid)"; : > ${root}/networkd.pid; flock ${root}/networkd.lock true; fi
[ "$1" = stop ] && exit 0
exec 9> ${root}/networkd.lock; flock 9
/lib/systemd/systemd-networkd >> ${root}/networkd.log 2>&1 < /dev/null &
echo $! > ${root}/networkd.pid
`;

export interface OwnNetwork {
  readonly root: string;
  readonly socket: string;
  /** Runs a program in the sandbox. */
  run(...args: string[]): string;
  /** Starts `sealgate network serve` in the sandbox. */
  serve(): Promise<void>;
  /** Simulates a power cut. */
  kill(): Promise<void>;
  remove(): Promise<void>;
}

/** networkd gives lan0 192.0.2.10/24; spare0 has no address; other0 has one that networkd does not manage. */
export async function ownNetwork(): Promise<OwnNetwork> {
  const root = mkdtempSync(join(tmpdir(), 'sealgate-machine-'));
  const files = {
    'etc/hostname': 'old-name\n',
    'etc/hosts': '127.0.0.1\tlocalhost\n127.0.1.1\told-name\n',
    'etc/resolv.conf': 'nameserver 192.0.2.53\n',
    'etc/systemd/network/50-lan.network':
      '[Match]\nName=lan0\n[Network]\nAddress=192.0.2.10/24\nGateway=192.0.2.1\nDNS=192.0.2.54\n',
    'run/systemd/container': 'test\n',
    'bin/systemctl': systemctl(root),
  };
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), text);
  }
  execFileSync('chmod', ['-R', 'a+rX', root]);
  chmodSync(join(root, 'bin/systemctl'), 0o755);
  for (const name of ['ip', 'hostname']) symlinkSync(`/bin/${name}`, join(root, 'bin', name));
  const holder = spawn(
    'unshare',
    [...NAMESPACES, '--propagation', 'private', 'sh', '-c', SET_UP, 'sh', root],
    {
      stdio: ['pipe', 'pipe', 'inherit'],
    },
  );
  const [output] = await Promise.race([once(holder.stdout, 'data'), once(holder, 'exit')]);
  assert.equal(String(output), 'ready\n');
  for (const kind of ['net', 'uts', 'mnt'])
    assert.notEqual(readlinkSync(`/proc/${holder.pid}/ns/${kind}`), readlinkSync(`/proc/self/ns/${kind}`));
  const there = ['--target', String(holder.pid), ...NAMESPACES];
  const run = (...args: string[]): string =>
    execFileSync('nsenter', [...there, ...args], { encoding: 'utf8' });
  run(join(root, 'bin/systemctl'), 'restart', 'systemd-networkd');
  const socket = join(root, 'network.sock');
  let server: ChildProcess | null = null;
  async function kill(): Promise<void> {
    if (server?.kill('SIGKILL')) await once(server, 'exit');
  }
  return {
    root,
    socket,
    run,
    async serve() {
      const words = [process.execPath, PROGRAM, 'network', 'serve', '--root', root, '--socket', socket];
      server = spawn('nsenter', [...there, ...words], {
        stdio: ['ignore', 'ignore', 'inherit'],
        env: { ...process.env, SEALGATE_LOG_LEVEL: 'error' },
      });
      await until(
        () => isListening({ path: socket }),
        WAIT_MS,
        () => 'the process in the network namespace does not respond',
      );
    },
    kill,
    async remove() {
      await kill();
      run(join(root, 'bin/systemctl'), 'stop', 'systemd-networkd');
      holder.stdin.end();
      await once(holder, 'exit');
      rmSync(root, { recursive: true, force: true });
    },
  };
}

/**
 * The container's main process. It runs under `tini`, which reaps orphaned processes.
 *
 *   lock ─▶ write initial settings, or wait for an invitation ─▶ sealgate start │ witness start ─▶ SIGTERM ─▶ exit ─▶ stop etcd
 *
 * On a host, etcd outlives its gateway. Here the kernel would kill it with the container, so it is shut down cleanly
 * first.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { accessSync, constants, globSync, rmSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { stringify } from 'yaml';
import { readClusterFile } from '#node/cluster/membership/cluster-file.ts';
import { takeLock } from '#node/host/supervisor/process-lock.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { parseSettingsText } from '#node/platform/config/load-settings.ts';
import { UNTRUSTED_ADDRESSES_ENV } from '#node/platform/config/open-relay-guard.ts';
import { SETTINGS_FILE } from '#node/platform/config/settings-path.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { STOP_WAIT_MS } from '#node/platform/runtime/started-by.ts';
import {
  ContainerError,
  containerLayout,
  findMissingPrerequisite,
  findWitness,
  getJoinRole,
  hasSettings,
  memberSettings,
  VOLUME,
} from './volume.ts';

const POLL_MS = 500;

function lockVolume(): void {
  try {
    accessSync(VOLUME, constants.W_OK);
  } catch {
    throw new ContainerError(`${VOLUME} must be a volume that is writable by user ${process.getuid?.()}.`);
  }
  // A kernel lock, which is released however the container stops.
  if (!takeLock(VOLUME, 'container', false))
    throw new ContainerError('Another container is using this volume. Each container needs its own.');
}

/** Starts in demo mode: the SMTP ports stay closed until the internal networks have been entered in the setup wizard. */
function writeInitialSettings(): void {
  const entries = stringify({ ...memberSettings(), tryOut: true, web: { address: '0.0.0.0' } });
  const text = `# Settings of this container. All keys: /usr/share/doc/sealgate/reference/configuration.md\n${entries}`;
  parseSettingsText(
    { text, findEncodingLoss: () => null },
    SETTINGS_FILE,
    'SEALGATE_NODE, SEALGATE_CLUSTER_HOST',
    undefined,
  );
  writeDurable(SETTINGS_FILE, text);
}

/** No process of the previous container survives, and its PIDs will be reused. */
function removeEtcdPidFiles({ etcd }: Layout): void {
  for (const file of globSync('*/etcd.pid', { cwd: etcd })) rmSync(join(etcd, file));
}

/** Retries, because the command fails while processes of a gateway that was stopped during start-up are still exiting. */
async function stopEtcd(): Promise<boolean> {
  const deadlineMs = performance.now() + STOP_WAIT_MS;
  while (performance.now() < deadlineMs) {
    const { status } = spawnSync('sealgate', ['cluster', 'stop-engine'], { stdio: ['ignore', 1, 1] });
    if (status === 0) return true;
    await sleep(POLL_MS);
  }
  return false;
}

export async function runContainer(): Promise<number> {
  const stopping = new AbortController();
  for (const signal of ['SIGTERM', 'SIGINT']) process.on(signal, () => stopping.abort());
  lockVolume();
  const role = getJoinRole();
  if (!hasSettings() && role === null) writeInitialSettings();
  if (findMissingPrerequisite() !== null)
    console.log(
      `This ${role === 'webmail' ? 'webmail server' : role} is waiting for ${findMissingPrerequisite()}`,
    );
  if (role !== 'webmail') removeEtcdPidFiles(containerLayout());
  while (findMissingPrerequisite() !== null) {
    if (stopping.signal.aborted) return 0;
    await sleep(POLL_MS);
  }
  if (stopping.signal.aborted) return 0;
  return runSealgate(stopping.signal);
}

/** Runs the gateway or the witness until it exits or `stopSignal` is aborted, then stops etcd. Returns the exit code. */
async function runSealgate(stopSignal: AbortSignal): Promise<number> {
  if (process.env.SEALGATE_HOST_IS_INSIDE !== 'yes')
    process.env[UNTRUSTED_ADDRESSES_ENV] = listPortMappingAddresses().join(' ');
  process.env.SEALGATE_DEMO_WEBMAIL_ADDRESS = '0.0.0.0'; // A port mapping cannot reach the loopback address.
  const layout = containerLayout();
  const args = findWitness(layout) ? ['witness', 'start'] : ['start'];
  const child = spawn('sealgate', args, { stdio: ['ignore', 1, 1] });
  stopSignal.addEventListener('abort', () => child.kill('SIGTERM'));
  const [code] = (await once(child, 'exit')) as [number | null];
  const isEtcdStopped = readClusterFile(layout) === null || (await stopEtcd());
  // A witness does not exit by itself; the signal terminates it.
  const fallbackCode = stopSignal.aborted ? 0 : 1;
  return isEtcdStopped ? (code ?? fallbackCode) : 1;
}

const IPV4_ROUTER_COLUMN = 2;
const IPV6_ROUTER_COLUMN = 4;

/** The router addresses in one hexadecimal column of a routing table (proc_net(5)). */
function readRouters(table: string, column: number): Buffer[] {
  return (readTextIfExists(`/proc/net/${table}`) ?? '')
    .split('\n')
    .map((line) => line.trim().split(/\s+/)[column] ?? '')
    .filter((cell) => /^[0-9a-f]+$/i.test(cell) && /[^0]/.test(cell))
    .map((cell) => Buffer.from(cell, 'hex'));
}

/** The addresses from which connections through a port mapping may appear to come. */
function listPortMappingAddresses(): string[] {
  const interfaceAddresses = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
  return [
    ...new Set([
      ...readRouters('route', IPV4_ROUTER_COLUMN).map((bytes) => bytes.reverse().join('.')), // Little-endian on amd64 and arm64.
      ...readRouters('ipv6_route', IPV6_ROUTER_COLUMN).map((bytes) =>
        bytes.toString('hex').replace(/(.{4})(?!$)/g, '$1:'),
      ),
      ...interfaceAddresses.filter(({ internal }) => !internal).map(({ address }) => address),
    ]),
  ];
}

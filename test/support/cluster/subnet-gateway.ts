/** A machine in a test subnet with Sealgate installed, operated through its command line as an administrator would. */
import assert from 'node:assert/strict';
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { stringify } from 'yaml';
import { createAdminClient } from '#node/admin/client/admin-client.ts';
import { readManagedAddresses } from '#node/host/address/keepalived-process.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { createLedgerClient } from '#node/storage/ledger/client.ts';
import { shareCache } from '../gateway/run-gateway.ts';
import { until } from '../gateway/until.ts';
import { PROGRAM } from '../program.ts';
import type { SubnetMachine } from '../subnet.ts';
import { machineShell } from './machine-shell.ts';
import { succeeds } from './run-cluster.ts';

const START_MS = 240_000;

export type SubnetGateway = ReturnType<typeof subnetGateway>;

interface MachineOptions {
  /** The kernel's host name. */
  readonly hostname: string;
  /** Additional variables for every process on the machine. */
  readonly env?: Readonly<Record<string, string>> | undefined;
}

const quote = (word: string): string => `'${word.replaceAll("'", `'\\''`)}'`;
const isRunning = ({ exitCode, signalCode }: ChildProcess): boolean =>
  exitCode === null && signalCode === null;

/** `settings` is its `sealgate.yaml`. */
export function subnetGateway(
  machine: SubnetMachine,
  folder: string,
  settings: object,
  options: MachineOptions = { hostname: 'gateway' },
) {
  const settingsFile = join(folder, 'sealgate.yaml');
  const helper = join(folder, 'address');
  const layout = dataLayout(join(folder, 'data'));
  const env = {
    ...process.env,
    SEALGATE_CONFIG: settingsFile,
    SEALGATE_ADDRESS_SOCKET: join(helper, 'address.sock'),
    SEALGATE_LOG_LEVEL: process.env.SEALGATE_TEST_LOG_LEVEL ?? 'warn',
    ...options.env,
  };
  const withHostname = ['unshare', '--uts', 'sh', '-c', 'hostname "$0" && exec "$@"', options.hostname];
  mkdirSync(folder);
  writeFileSync(settingsFile, stringify({ ...settings, data: 'data' }));
  shareCache(layout.root);
  let children: ChildProcess[] = [];
  let supervisor: ChildProcess | undefined;
  let output = '';

  function launch(...words: string[]): ChildProcess {
    const child = spawn(...machine.command(...withHostname, process.execPath, PROGRAM, ...words), {
      env,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (piece) => {
        output += piece;
      });
    children.push(child);
    return child;
  }
  /** Call it right after `launch`. */
  async function waitUntilStarted(child: ChildProcess, line: RegExp): Promise<void> {
    const from = output.length;
    await until(
      () => child.exitCode !== null || line.test(output.slice(from)),
      START_MS,
      () => output,
    );
    assert.equal(child.exitCode, null, output);
  }
  const service = {
    mainPid: (): number => (supervisor && isRunning(supervisor) ? (supervisor.pid ?? 0) : 0),
    async start(): Promise<void> {
      if (service.mainPid() !== 0) return;
      await waitUntilStarted(
        launch('cluster', 'serve-address', '--folder', helper),
        /SEALGATE_ADDRESS_SOCKET/,
      );
      supervisor = launch('start');
      await waitUntilStarted(supervisor, /is ready|Sealgate is running/);
    },
    async stop(): Promise<void> {
      for (const child of children.splice(0).reverse().filter(isRunning)) {
        child.kill('SIGTERM');
        await once(child, 'exit');
      }
    },
  };
  const shell = machineShell({ folder, wrapper: machine.command(...withHostname).flat(), env, service });
  const attempt = (...words: string[]) => shell(['sealgate', ...words.map(quote)].join(' '));
  const pids = (): number[] =>
    (
      execFileSync('ip', ['netns', 'pids', basename(machine.namespace)], { encoding: 'utf8' }).match(
        /\d+/g,
      ) ?? []
    ).map(Number);

  return {
    machine,
    /** The working directory of its shell. */
    folder,
    settingsFile,
    layout,
    shell,
    admin: createAdminClient(layout),
    /** The number of changes that it has made offline and not yet merged. */
    async offlineChanges(): Promise<number> {
      const ledger = createLedgerClient(layout.ledgerSocket);
      return (await ledger.offline.status().finally(() => ledger.close())).changes;
    },
    output: () => output,
    attempt,
    /** Runs a command that must succeed, and returns its output. */
    sealgate: async (...words: string[]): Promise<string> => (await succeeds(attempt(...words))).out,
    /** Writes a YAML file, and returns its path. */
    file(name: string, content: object): string {
      writeFileSync(join(folder, name), stringify(content));
      return join(folder, name);
    },
    async powerOn(): Promise<void> {
      const from = output.length;
      machine.setConnected(true);
      await service.start();
      await until(
        () => /is ready/.test(output.slice(from)),
        START_MS,
        () => output,
      );
    },
    startWebmail: () => waitUntilStarted(launch('webmail'), /SGW1\./),
    /** Nothing leaves the machine afterwards, not even a TCP reset or a last VRRP advertisement. */
    async powerOff(): Promise<void> {
      machine.setConnected(false);
      const exits = children.filter(isRunning).map((child) => once(child, 'exit'));
      children = [];
      for (let left = pids(); left.length > 0; left = pids()) for (const pid of left) kill(pid);
      await Promise.all(exits);
      // A keepalived that is killed leaves its addresses behind, which a power cut would not.
      for (const { cidr, device } of readManagedAddresses(helper))
        if (machine.has(cidr)) machine.ip('address', 'delete', cidr, 'dev', device);
    },
  };
}

function kill(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL');
  } catch {
    // It has just exited.
  }
}

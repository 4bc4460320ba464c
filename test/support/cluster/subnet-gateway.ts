/** A machine in a test subnet with Sealgate installed, operated through its command line as an administrator would. */
import assert from 'node:assert/strict';
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { stringify } from 'yaml';
import { createAdminClient } from '#node/admin/client/admin-client.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { createLedgerClient } from '#node/storage/ledger/client.ts';
import { shareCache } from '../gateway/run-gateway.ts';
import { until } from '../gateway/until.ts';
import { PROGRAM } from '../program.ts';
import type { SubnetMachine } from '../subnet.ts';
import { cliUnder, succeeds } from './run-cluster.ts';

const START_MS = 240_000;

export type SubnetGateway = ReturnType<typeof subnetGateway>;

/** `settings` is its `sealgate.yaml`. */
export function subnetGateway(machine: SubnetMachine, folder: string, settings: object) {
  const settingsFile = join(folder, 'sealgate.yaml');
  const helper = join(folder, 'address');
  const socket = join(helper, 'address.sock');
  const layout = dataLayout(join(folder, 'data'));
  mkdirSync(folder);
  writeFileSync(settingsFile, stringify({ data: 'data', ...settings }));
  shareCache(layout.root);
  let children: ChildProcess[] = [];
  let output = '';

  function launch(...words: string[]): void {
    const env = {
      ...process.env,
      SEALGATE_ADDRESS_SOCKET: socket,
      SEALGATE_LOG_LEVEL: process.env.SEALGATE_TEST_LOG_LEVEL ?? 'warn',
    };
    const child = spawn(...machine.command(process.execPath, PROGRAM, ...words), {
      env,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (piece) => {
        output += piece;
      });
    children.push(child);
  }
  async function started(line: RegExp, ...words: string[]): Promise<void> {
    const from = output.length;
    launch(...words);
    const hasExited = (): boolean => children.some(({ exitCode }) => exitCode !== null);
    await until(
      () => hasExited() || line.test(output.slice(from)),
      START_MS,
      () => output,
    );
    assert.ok(!hasExited(), output);
  }
  const attempt = (...words: string[]) => cliUnder(machine.command().flat(), settingsFile, ...words);
  const pids = (): number[] =>
    (
      execFileSync('ip', ['netns', 'pids', basename(machine.namespace)], { encoding: 'utf8' }).match(
        /\d+/g,
      ) ?? []
    ).map(Number);

  return {
    machine,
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
      machine.setConnected(true);
      await started(/SEALGATE_ADDRESS_SOCKET/, 'cluster', 'serve-address', '--folder', helper);
      await started(/is ready/, 'start', '--config', settingsFile);
    },
    startWebmail: () => started(/SGW1\./, 'webmail', '--config', settingsFile),
    /** Nothing leaves the machine afterwards, not even a TCP reset or a last VRRP advertisement. */
    async powerOff(): Promise<void> {
      machine.setConnected(false);
      const exits = children
        .filter(({ exitCode, signalCode }) => exitCode === null && signalCode === null)
        .map((child) => once(child, 'exit'));
      children = [];
      for (let left = pids(); left.length > 0; left = pids()) for (const pid of left) kill(pid);
      await Promise.all(exits);
      for (const cidr of machine
        .ip('-4', '-brief', 'address', 'show', 'eth0', 'secondary')
        .match(/[\d.]+\/\d+/g) ?? [])
        machine.ip('address', 'delete', cidr, 'dev', 'eth0');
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

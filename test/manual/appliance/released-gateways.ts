/** Gateways that run a release, form a pair with its commands, and can be upgraded to the working tree one at a time. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ClusterStatus } from '#node/admin/features/system/cluster/cluster-types.ts';
import { startWatchdog, stopEtcdMembers } from '#test/support/cluster/process-watchdog.ts';
import { freePort } from '#test/support/free-port.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { PROGRAM } from '#test/support/program.ts';
import { releasedProgram } from './releases.ts';

const WITHIN_MS = 300_000;

type Settings = Record<string, object | string>;

export function releasedGateways(release: string) {
  const released = releasedProgram(release);
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-released-'));
  const unleash = startWatchdog(folder);
  const gateways: Gateway[] = [];

  const getProgram = (n: number): string => join(folder, `program-${n}.ts`);
  const nodeLink = (n: number): string => join(folder, `node-${n}`);
  const output = (): string => gateways.map((gateway) => gateway.output()).join('\n');
  const eventually = (condition: () => Promise<unknown>): Promise<void> =>
    until(
      () =>
        condition().then(
          (result) => result !== false,
          () => false,
        ),
      WITHIN_MS,
      output,
    );
  const runReleased = (file: string, words: readonly string[], input = ''): string =>
    execFileSync(released.node, [released.main, ...words, '--config', file], { encoding: 'utf8', input });

  function install(n: number, node: string, main: string): void {
    for (const link of [nodeLink(n), getProgram(n)]) rmSync(link, { force: true });
    symlinkSync(node, nodeLink(n));
    symlinkSync(main, getProgram(n));
  }

  async function start(settings: Settings, prepare?: (data: string, file: string) => void): Promise<Gateway> {
    const n = gateways.length + 1;
    const [port, clientPort, peerPort] = await Promise.all([freePort(), freePort(), freePort()]);
    const cluster = { peer: { port }, etcd: { advertiseHost: 'localhost', clientPort, peerPort } };
    install(n, released.node, released.main);
    gateways.push(
      await runGateway(
        { node: `gw-${n}`, cluster, ...settings },
        folder,
        prepare,
        getProgram(n),
        nodeLink(n),
      ),
    );
    return gateways[n - 1]!;
  }

  async function allUp(): Promise<void> {
    for (const gateway of gateways)
      await eventually(async () => {
        const { writable, members } = await gateway.admin.query<ClusterStatus>('cluster.status');
        return writable && members.length === gateways.length && members.every(({ alive }) => alive);
      });
  }

  return {
    folder,
    gateways,
    output,
    eventually,
    /** Runs a command of the release. `input` is what it reads at a prompt. */
    runReleased,
    startVoter: (settings: Settings) => start(settings),
    async addStandby(settings: Settings): Promise<Gateway> {
      const { settingsFile, admin } = gateways[0]!;
      runReleased(settingsFile, ['cluster', 'init', '--keep-settings', '--reason', 'test']);
      await eventually(async () => (await admin.query<ClusterStatus>('cluster.status')).mode === 'voter');
      await allUp();
      const { address, token } = JSON.parse(runReleased(settingsFile, ['cluster', 'token', '--json']));
      const standby = await start(
        settings,
        (_, file) => void runReleased(file, ['cluster', 'join', address, token]),
      );
      await allUp();
      return standby;
    },
    /** Starts a stopped gateway with the working tree's program, and these further environment variables. */
    async startUpgraded(gateway: Gateway, variables?: Record<string, string>): Promise<void> {
      install(gateways.indexOf(gateway) + 1, process.execPath, PROGRAM);
      await gateway.start(variables);
      await allUp();
    },
    async remove(): Promise<void> {
      for (const gateway of gateways) await gateway.stop();
      for (const { layout } of gateways) await stopEtcdMembers(layout);
      for (const gateway of gateways) await gateway.remove();
      unleash();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

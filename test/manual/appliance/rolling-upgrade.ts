/**
 * `sealgate cluster upgrade` with real packages on three Debian machines under systemd, while mail flows to all of
 * them. Run manually: it takes many minutes and needs root, mmdebstrap and systemd-container.
 */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { GatewayStatus } from '#node/admin/features/monitoring/status/status-types.ts';
import type { ClusterStatus } from '#node/admin/features/system/cluster/cluster-types.ts';
import type { UpgradeStatus } from '#node/admin/features/system/upgrade/upgrade-service.ts';
import { until } from '#test/support/gateway/until.ts';
import { buildPackage } from '../../../deploy/debian/build-package.ts';
import type { MailFlow } from './child-mail-flow.ts';
import { type DebianMachine, debianMachine } from './debian-machine.ts';

const WITHIN_MS = 600_000;
const POLL_MS = 3000; // Each poll starts a process, which competes with three gateways for CPU.
const SINK = 2600;
const NETWORK = `sealgate-upgrade-${process.pid}`;
const FOLDER = 'var/cache/sealgate-upgrade';

const getPort = (index: number, offset = 0): number => 3000 + 100 * index + offset;
const buildSettings = (index: number): string => `node: gateway-${index + 1}
hostname: gateway.example.org
data: /var/lib/sealgate
receive:
  listeners:
    - {name: outside, address: 127.0.0.1, port: ${getPort(index)}, zone: outside}
web: {port: ${getPort(index, 1)}}
cluster:
  peer: {address: 127.0.0.1, port: ${getPort(index, 2)}, advertise: "127.0.0.1:${getPort(index, 2)}"}
  etcd: {address: 127.0.0.1, advertiseHost: 127.0.0.1, clientPort: ${getPort(index, 3)}, peerPort: ${getPort(index, 4)}}
send:
  retryAfterMs: [5000]
  routes:
    - {domain: firm.example, host: 127.0.0.1, port: ${SINK}, tls: none}
`;

const scratch = mkdtempSync(join(tmpdir(), 'sealgate-upgrade-'));
const packages = new Map<string, string>();
const getPackage = (version: string): string => packages.get(version)!;
const machines: DebianMachine[] = [];
const runOn = (index: number, command: string): string => machines[index]!.run(command);
const journals = (): string => machines.map(({ run }) => run("journalctl -u 'sealgate*' -n 40")).join('\n');
const waitUntil = (condition: () => boolean): Promise<void> =>
  until(async () => condition() || sleep(POLL_MS, false), WITHIN_MS, journals);
const waitForOutput = (index: number, command: string, pattern: RegExp): Promise<void> =>
  waitUntil(() => pattern.test(runOn(index, `${command} 2>&1 || true`)));
const queryJson = <T>(index: number, words: string): T =>
  JSON.parse(runOn(index, `sealgate ${words} --json || true`));
const listInstalledVersions = (): string[] =>
  machines.map(({ run }) => run('dpkg-query --show sealgate | cut -f 2').trim());
const listRunningVersions = (): string[] =>
  queryJson<UpgradeStatus>(1, 'cluster upgrade').gateways.map(({ version }) => version);
/** Returns the command's output and its exit code. */
const upgrade = (index: number, words: string): Promise<string> =>
  machines[index]!.start(`sealgate cluster upgrade ${words} 2>&1; echo exit $?`).output();

function offer(file: string, folder = FOLDER, to = machines): void {
  for (const machine of to) {
    mkdirSync(join(machine.folder, folder), { recursive: true });
    copyFileSync(file, join(machine.folder, folder, basename(file)));
  }
}

async function addMachine(version: string): Promise<void> {
  const index = machines.length;
  const machine = await debianMachine({ network: `/run/netns/${NETWORK}` });
  machines.push(machine);
  const file = getPackage(version);
  offer(file, 'root', [machine]);
  runOn(index, `dpkg --unpack /root/${basename(file)} && systemctl mask --runtime sealgate`);
  runOn(index, 'dpkg --configure sealgate && systemctl unmask --runtime sealgate');
  writeFileSync(join(machine.folder, 'etc/sealgate/sealgate.yaml'), buildSettings(index));
}

/** A real package with one file replaced. */
function buildBrokenPackage(version: string, path: string, contents: string): string {
  const tree = join(scratch, version);
  execFileSync('dpkg-deb', ['--raw-extract', getPackage('0.1.2'), tree]);
  execFileSync('sed', ['-i', `s/0\\.1\\.2/${version}/`, 'control', 'preinst'], { cwd: join(tree, 'DEBIAN') });
  writeFileSync(join(tree, path), contents);
  execFileSync('dpkg-deb', ['-Zzstd', '-z1', '--build', tree, `${tree}.deb`], { stdio: 'ignore' });
  return `${tree}.deb`;
}

/** Asserts that no message is rejected, lost or duplicated during `doing`, and that every gateway receives some. */
async function withMail(t: TestContext, doing: () => Promise<void>): Promise<void> {
  const ports = [SINK, ...machines.map((_, index) => getPort(index))].map(String);
  const words = [
    'netns',
    'exec',
    NETWORK,
    process.execPath,
    'test/manual/appliance/child-mail-flow.ts',
    ...ports,
  ];
  const child = spawn('ip', words, { stdio: ['pipe', 'pipe', 'inherit'] });
  const output = text(child.stdout);
  await doing().finally(() => child.stdin.end());
  const flow: MailFlow = JSON.parse(await output);
  t.diagnostic(JSON.stringify(flow));
  assert.ok(flow.triedAgain > 0 && flow.accepted.every((count) => count > 0));
  assert.equal(flow.lost, 0);
  assert.equal(flow.refusedForGood, 0);
  assert.deepEqual(flow.twice, []);
}

async function headsAreEqual(): Promise<void> {
  const getHead = (index: number): string | undefined =>
    queryJson<{ status: GatewayStatus }>(index, 'status').status.log?.headHash;
  await waitUntil(() => {
    const [first, ...others] = machines.map((_, index) => getHead(index));
    return first !== undefined && others.every((head) => head === first);
  });
}

describe('sealgate cluster upgrade', { timeout: 3_600_000 }, () => {
  before(async () => {
    for (const version of ['0.1.1', '0.1.2', '0.1.3', '0.1.5'])
      packages.set(version, buildPackage({ version, quick: true, out: scratch }));
    execFileSync('ip', ['netns', 'add', NETWORK]);
    execFileSync('ip', ['-n', NETWORK, 'link', 'set', 'lo', 'up']);
    await addMachine('0.1.1');
    runOn(0, 'systemctl start sealgate');
    await waitForOutput(0, 'sealgate domains add firm.example && echo added', /added/);
    runOn(0, 'sealgate domains recipients firm.example none --reason "test"');
  });
  after(async () => {
    await Promise.all(machines.map((machine) => machine.remove()));
    execFileSync('ip', ['netns', 'delete', NETWORK]);
    rmSync(scratch, { recursive: true });
  });

  it("installs nothing until the machine's owner allows it, and then only at the request of `web`", async () => {
    offer(getPackage('0.1.2'));
    await waitForOutput(0, 'sealgate cluster upgrade --dry-run', /available: no newer version/);
    runOn(0, 'systemctl enable --now sealgate-upgrade.socket');
    await waitForOutput(0, 'sealgate cluster upgrade --dry-run', /available: 0\.1\.2/);
    assert.equal(runOn(0, 'stat -c "%U %a" /run/sealgate-upgrade.sock').trim(), 'sealgate-web 600');
  });

  it('upgrades a standalone gateway and keeps its settings', async (t) => {
    await withMail(t, async () =>
      assert.match(await upgrade(0, '0.1.2 --reason alone'), /is complete\nexit 0/),
    );
    assert.deepEqual(listInstalledVersions(), ['0.1.2']);
    assert.equal(
      readFileSync(join(machines[0]!.folder, 'etc/sealgate/sealgate.yaml'), 'utf8'),
      buildSettings(0),
    );
  });

  it('(setup: three gateways form a cluster)', async () => {
    runOn(0, 'sealgate cluster init --reason "test"');
    for (const index of [1, 2]) {
      await addMachine('0.1.2');
      await waitForOutput(0, 'sealgate cluster', /^changes can be made/m);
      runOn(index, runOn(0, 'sealgate cluster token').split('\n')[0]!);
      runOn(index, 'systemctl start sealgate && systemctl enable --now sealgate-upgrade.socket');
    }
    await waitUntil(() =>
      queryJson<ClusterStatus>(0, 'cluster').members.every(({ engine }) => engine?.state === 'voter'),
    );
  });

  it('upgrades the whole cluster from a folder and from an apt source, including the gateway that started it', async (t) => {
    const file = getPackage('0.1.3');
    offer(file, FOLDER, machines.slice(0, 2));
    await waitForOutput(0, 'sealgate cluster upgrade --dry-run && echo well', /^well/m);
    assert.match(
      await upgrade(0, '0.1.3 --reason early'),
      /cannot start: .*0\.1\.3 is not available on gateway-3/,
    );
    offer(file, 'srv/apt', machines.slice(2));
    const source = join(machines[2]!.folder, 'srv/apt');
    writeFileSync(join(source, 'Packages'), execFileSync('dpkg-scanpackages', ['.'], { cwd: source }));
    runOn(2, 'echo "deb [trusted=yes] file:/srv/apt ./" >/etc/apt/sources.list && apt-get update');
    await withMail(t, async () => {
      const output = await upgrade(0, '0.1.3 --minutes 10 --reason "the new release"');
      t.diagnostic(output);
      assert.match(output, /this gateway is not responding.*is complete\nexit 0/s);
    });
    assert.deepEqual([...listInstalledVersions(), ...listRunningVersions()], Array(6).fill('0.1.3'));
    await headsAreEqual();
    assert.match(runOn(2, 'sealgate audit --kind UpgradeBegun'), /cli.*the new release/);
  });

  it('stops at the first gateway if the package cannot be installed, which accepts mail again after cancelling', async (t) => {
    offer(buildBrokenPackage('0.1.4', 'DEBIAN/preinst', '#!/bin/sh\necho "no room for it" >&2; exit 1\n'));
    await waitForOutput(0, 'sealgate cluster upgrade --dry-run && echo possible', /possible/);
    await withMail(t, async () => {
      const output = await upgrade(1, '0.1.4 --reason broken');
      assert.match(
        output,
        /has stopped at gateway-1, step install: apt has failed: .*no room for it.*\nexit 1/,
      );
      assert.match(runOn(2, 'sealgate status || true'), /upgrade to 0\.1\.4 has stopped at gateway-1/);
      runOn(2, 'sealgate cluster upgrade --cancel --reason "it is broken"');
      await waitForOutput(0, `curl -s 127.0.0.1:${getPort(0, 1)}/readyz`, /"ready":true/);
    });
    assert.deepEqual(listInstalledVersions(), ['0.1.3', '0.1.3', '0.1.3']);
  });

  it('guides a manual upgrade where it cannot install, and leaves a drained gateway drained', async (t) => {
    const file = getPackage('0.1.5');
    offer(file);
    runOn(1, 'systemctl disable --now sealgate-upgrade.socket');
    await withMail(t, async () => {
      await waitForOutput(2, 'sealgate trace', /gateway-3/);
      runOn(0, 'sealgate cluster drain gateway-3 --reason "new disks"');
      const output = upgrade(0, '0.1.5 --reason "by hand"');
      await waitForOutput(2, 'sealgate cluster upgrade', /install version 0\.1\.5 on gateway-2 now/);
      assert.match(runOn(1, `curl -s 127.0.0.1:${getPort(1, 1)}/readyz`), /"ready":false/);
      runOn(1, `dpkg -i --force-confold /${FOLDER}/${basename(file)}`);
      assert.match(await output, /is complete\nexit 0/);
    });
    assert.deepEqual(listRunningVersions(), ['0.1.5', '0.1.5', '0.1.5']);
    const ready = machines.map(
      (_, index) => JSON.parse(runOn(0, `curl -s 127.0.0.1:${getPort(index, 1)}/readyz`)).ready,
    );
    assert.deepEqual(ready, [true, true, false]);
    runOn(0, 'sealgate cluster drain gateway-3 --cancel --reason "disks are in"');
    await headsAreEqual();
  });

  it('stops at a gateway that does not come back, while the others keep handling mail', async (t) => {
    offer(buildBrokenPackage('0.1.6', 'usr/lib/sealgate/dist/main.js', 'process.exit(1);\n'));
    await withMail(t, async () => {
      const output = await upgrade(1, '0.1.6 --minutes 1 --reason "does not start"');
      assert.match(
        output,
        /has stopped at gateway-1, step install: it is not responding to gateway-[23], after 1 min/,
      );
    });
    assert.deepEqual(listInstalledVersions(), ['0.1.6', '0.1.5', '0.1.5']);
  });
});

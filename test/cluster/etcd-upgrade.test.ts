/**
 * Replaces the etcd of two gateways and a witness, as docs/reference/cluster.md describes. A version that must be
 * refused is a script that only reports its number. SEALGATE_TEST_NEXT_ETCD names a real build of the next minor version.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { formatEtcdVersion } from '#consensus/etcd/version-rules.ts';
import { readDataVersion } from '#node/cluster/membership/etcd/data-version.ts';
import { checkEtcdBinary } from '#node/cluster/membership/etcd/etcd-binary.ts';
import { etcdFolder } from '#node/cluster/membership/etcd/local-etcd.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';

const NEXT_ETCD = process.env.SEALGATE_TEST_NEXT_ETCD;
const WAIT_MS = 120_000;
const REFUSED = /etcd 3\.99\.0 must not run on the data of etcd 3\.\d+: upgrade all members to 3\.\d+ first/;
const original = await checkEtcdBinary('etcd');
const folder = mkdtempSync(join(tmpdir(), 'sealgate-etcd-upgrade-'));
const tooNew = join(folder, 'too-new');
let currentProgram = original.path;
let cluster: ScratchCluster;
let witness: string;

/** Puts the program first in PATH, like a build in /usr/local/bin. */
function install(program: string): void {
  rmSync(join(folder, 'etcd'), { force: true });
  symlinkSync(program, join(folder, 'etcd'));
}

async function stopMember(gateway: Gateway): Promise<void> {
  await gateway.stop();
  await succeeds(cli(gateway.settingsFile, 'cluster', 'stop-etcd'));
}

async function restartMember(gateway: Gateway): Promise<void> {
  await stopMember(gateway);
  await gateway.start();
}

async function restartWitness(): Promise<void> {
  await succeeds(cli(witness, 'cluster', 'stop-etcd'));
  await succeeds(cli(witness, 'witness', 'start', '--once'));
}

async function waitUntilAllVote(): Promise<void> {
  for (const gateway of cluster.gateways)
    await cluster.waitForStatus(
      gateway,
      ({ writable, warnings, members }) =>
        writable && !/etcd/.test(warnings.join()) && members.every(({ engine }) => engine?.answers),
    );
}

async function waitForRefusal(...command: string[]): Promise<void> {
  let output = '';
  await until(
    async () => {
      output = (await cli(cluster.first.settingsFile, ...command)).out;
      return REFUSED.test(output.replace(/\s+/g, ' '));
    },
    WAIT_MS,
    () => output,
  );
}

before(async () => {
  const script = `#!/bin/sh\n[ "$1" = --version ] || : >'${tooNew}.started'\necho 'etcd Version: 3.99.0'\n`;
  writeFileSync(tooNew, script, { mode: 0o755 });
  install(currentProgram);
  process.env.PATH = `${folder}:${process.env.PATH}`;
  cluster = await ScratchCluster.start();
  await cluster.init();
});
after(async () => {
  await cluster?.remove();
  rmSync(folder, { recursive: true });
});

it('starts the etcd binary that comes first in PATH', () => {
  const [pid] = readFileSync(join(etcdFolder(cluster.first.layout, 1), 'etcd.pid'), 'utf8').split(' ');
  assert.equal(readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0')[0], join(folder, 'etcd'));
});

it('finds the version of the data without a version file, without a log, or with a damaged database', async () => {
  const { version } = original;
  const clusterVersion = { ...version, patch: 0 };
  await stopMember(cluster.first);
  const copy = join(folder, 'copy');
  cpSync(etcdFolder(cluster.first.layout, 1), copy, { recursive: true });
  const database = join(copy, 'data/member/snap/db');
  const intact = readFileSync(database);
  for (const damaged of [Buffer.alloc(0), intact.subarray(0, 8192), Buffer.from(intact).fill(0xff, 8192)]) {
    writeFileSync(database, damaged);
    assert.deepEqual(readDataVersion(copy), { cluster: version, lastRun: version });
  }
  writeFileSync(database, intact);
  rmSync(join(copy, 'etcd.version'));
  assert.deepEqual(readDataVersion(copy), { cluster: clusterVersion, lastRun: version });
  rmSync(join(copy, 'etcd.log'));
  assert.deepEqual(readDataVersion(copy), { cluster: clusterVersion, lastRun: null });
});

it('refuses to skip an etcd version on a voter, says why, and continues once the program is replaced', async () => {
  install(tooNew);
  await cluster.first.start();
  await waitForRefusal('cluster');
  await waitForRefusal('status');
  install(currentProgram);
  await waitUntilAllVote();
});

it('refuses to skip an etcd version on a witness', async () => {
  await cluster.join();
  witness = await cluster.witness();
  await cluster.voting(3);
  await waitUntilAllVote();
  install(tooNew);
  await assert.rejects(restartWitness(), REFUSED);
  install(currentProgram);
  await restartWitness();
  await waitUntilAllVote();
});

it('upgrades one member at a time, and allows a downgrade only until the last member is upgraded', {
  skip: NEXT_ETCD === undefined && 'SEALGATE_TEST_NEXT_ETCD is not set',
}, async () => {
  const next = await checkEtcdBinary(NEXT_ETCD!);
  for (const program of [next.path, original.path, next.path]) {
    install(program);
    await restartWitness();
    await waitUntilAllVote();
  }
  currentProgram = next.path;
  for (const [n, gateway] of cluster.gateways.entries()) {
    await restartMember(gateway);
    await waitUntilAllVote();
    await addDomain(gateway, `upgraded-${n}.example`);
  }
  const { members } = await cluster.status(cluster.first);
  assert.ok(members.every(({ engine }) => engine?.version === formatEtcdVersion(next.version)));
  await until(
    () => readDataVersion(join(witness, '../data/etcd/gen1'))?.cluster.minor === next.version.minor,
    WAIT_MS,
    () => 'the cluster version has not risen',
  );
  install(original.path);
  await assert.rejects(restartWitness(), /must not run on the data of etcd (3\.\d+): install \1 again/);
  install(currentProgram);
  await restartWitness();
  await waitUntilAllVote();
});

it('delays a recovery until etcd can read the old data', async () => {
  const { first } = cluster;
  await addDomain(first, 'before-the-loss.example');
  await stopMember(cluster.gateways[1]!);
  await succeeds(cli(witness, 'cluster', 'stop-etcd'));
  await cluster.waitForStatus(first, ({ writable }) => !writable);
  install(tooNew);
  const recover = ['cluster', 'recover', '--confirm-dead', 'gw-2,witness', '--reason', 'test'];
  const recovery = cli(first.settingsFile, ...recover);
  await waitForRefusal('cluster');
  assert.ok(existsSync(etcdFolder(first.layout, 1)));
  install(currentProgram);
  await succeeds(recovery);
  const { warnings } = await cluster.waitForStatus(first, ({ writable }) => writable);
  assert.doesNotMatch(warnings.join(), /etcd/);
  await cluster.waitForDomain(first, 'before-the-loss.example');
  assert.ok(!existsSync(`${tooNew}.started`));
});

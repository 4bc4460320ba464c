/**
 * A cluster of two gateways on the operator's own etcd, which also holds unrelated keys. The cluster's user may only
 * read and write under its prefix.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { caCertificateFile } from '#node/cluster/membership/authorities/node-certificates.ts';
import { checkBeforeInit, checkBeforeJoin } from '#node/cluster/membership/etcd/external-etcd.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { OperatorsEtcd } from './consensus/etcd/operators-etcd.ts';

const PREFIX = '/tenants/sealgate/';
const CLUSTER_ID = '5f0c6f3a-9d1c-4d7f-8c1e-0a6f3b8b6d11';
const REPLICATION_TIMEOUT_MS = 60_000;
const DOWN_TIMEOUT_MS = 60_000;
const TO = 'c@from-the-first.example';
const log = { keptEvents: 5, checkpointEvents: 10, trimEveryMs: 500 };
let etcd: OperatorsEtcd;
let external: ReturnType<OperatorsEtcd['settings']>;
let cluster: ScratchCluster;
let extraDomainCount = 0;
let withoutPermissions: ReturnType<OperatorsEtcd['settings']>;
/** The administrative call counts before the cluster was formed. */
let callsBefore: Record<string, number>;

const otherTenant = () => etcd.members.quorum({ prefix: '/tenants/' });
const putKey = (key: string) =>
  otherTenant().txn({ compare: [], success: [{ type: 'put', key, value: Buffer.from('theirs') }] });
const keyExists = async (key: string): Promise<boolean> =>
  (await otherTenant().range({ key })).values.length === 1;

/** The oldest event stored under the cluster's prefix. */
async function readOldestEventKey(): Promise<string> {
  const range = { key: 'sealgate/gen1/events/', end: 'sealgate/gen1/events0', limit: 1, keysOnly: true };
  return (await otherTenant().range(range)).values[0]?.key ?? '';
}

async function send(by: Gateway, words: string): Promise<void> {
  const mail = `From: a@b.example\r\nTo: ${TO}\r\nSubject: test\r\n\r\n${words}\r\n`;
  await submit(by.outsidePort, { from: 'a@b.example', to: [TO], mail });
  await by.arrival(TO, ({ text }) => text.includes(words));
}

before(async () => {
  etcd = await OperatorsEtcd.start();
  external = etcd.settings(await etcd.user('sealgate', PREFIX), PREFIX);
  await putKey('other/application');
  withoutPermissions = etcd.settings(await etcd.user('nobody', null), PREFIX);
  callsBefore = await etcd.operatorsCalls();
  cluster = await ScratchCluster.start({ settings: { cluster: { external, log } } });
});
after(async () => {
  await cluster?.remove();
  await etcd?.remove();
});

describe('an external etcd', () => {
  it('must be specified both in the settings and on the command line', async () => {
    const { code, error } = await cli(cluster.first.settingsFile, 'cluster', 'init');
    assert.equal(code, 2);
    assert.match(error, /pass --external/);
  });

  it('is rejected if the prefix holds unrelated keys, which are left unchanged', async () => {
    await putKey('sealgate/config/theirs');
    const { code, error } = await cli(cluster.first.settingsFile, 'cluster', 'init', '--external');
    assert.equal(code, 1);
    assert.match(error, /"\/tenants\/sealgate\/config\/theirs".*left as they are.*prefix of its own/);
    assert.ok(await keyExists('sealgate/config/theirs'));
    assert.equal((await cluster.status(cluster.first)).mode, 'single');
    await otherTenant().txn({ compare: [], success: [{ type: 'delete', key: 'sealgate/config/theirs' }] });
  });

  it('is rejected for a user without permissions, with an error that names the required ones', async () => {
    await assert.rejects(checkBeforeInit(withoutPermissions, CLUSTER_ID), /readwrite \/tenants\/sealgate\//);
    const elsewhere = { ...external, endpoints: ['localhost:1'] };
    await assert.rejects(checkBeforeInit(elsewhere, CLUSTER_ID), /cannot be used/);
    await assert.rejects(checkBeforeJoin(external), /no cluster data found/);
  });

  it('stores the log of a cluster whose gateways run no etcd of their own', async () => {
    await cluster.init();
    const { members, external: where } = await cluster.status(cluster.first);
    assert.deepEqual(
      members.map(({ role, engine }) => ({ role, engine })),
      [{ role: 'gateway', engine: null }],
    );
    assert.match(where, /^external etcd localhost:\d+, prefix \/tenants\/sealgate\/$/);
    await assert.rejects(checkBeforeInit(external, CLUSTER_ID), /the log of another cluster/);
    await cluster.join();
    for (const gateway of cluster.gateways) await cluster.waitUntilHealthy(gateway);
    assert.ok(cluster.gateways.every(({ layout }) => !existsSync(layout.etcd)));
  });

  it('accepts no voters, and no gateway that is not configured for it', async () => {
    const { out } = await succeeds(
      cli(cluster.first.settingsFile, 'cluster', 'token', '--role', 'voter', '--json'),
    );
    const { address, token } = JSON.parse(out) as { address: string; token: string };
    await assert.rejects(cluster.tryJoin([address, token]), /no gateway votes/);
    const words = await cluster.token();
    await assert.rejects(cluster.tryJoin(words, { external: undefined }), /set cluster\.external/);
  });

  it('replicates changes in both directions and is trimmed; while it is down, mail flows and changes fail', async () => {
    const [first, second] = cluster.gateways;
    await addDomain(first!, 'from-the-first.example');
    await cluster.waitForDomain(second!, 'from-the-first.example');
    await addDomain(second!, 'from-the-second.example');
    await cluster.waitForDomain(first!, 'from-the-second.example');
    assert.deepEqual(await etcd.operatorsCalls(), callsBefore);
    // The listener must also know the domain.
    const isAccepted = (): Promise<boolean> =>
      send(second!, 'before').then(
        () => true,
        () => false,
      );
    await until(isAccepted, REPLICATION_TIMEOUT_MS, () => cluster.output());
    const firstBefore = await readOldestEventKey();
    const isTrimmed = async (): Promise<boolean> => {
      extraDomainCount += 1;
      await addDomain(first!, `more-${extraDomainCount}.example`);
      return (await readOldestEventKey()) > firstBefore;
    };
    await until(isTrimmed, REPLICATION_TIMEOUT_MS, () => cluster.output());
    assert.deepEqual(await etcd.operatorsCalls(), callsBefore);
    await etcd.members.kill(0);
    await send(second!, 'without a database');
    await assert.rejects(addDomain(first!, 'while-away.example'));
    await etcd.members.restart(0);
    for (const gateway of cluster.gateways) await cluster.waitUntilHealthy(gateway);
    await addDomain(first!, 'again.example');
    await cluster.waitForDomain(second!, 'again.example');
  });

  it('keeps all unrelated keys, and receives no administrative calls', async () => {
    assert.ok(await keyExists('other/application'));
    const calls = Object.values(await etcd.operatorsCalls()); // Counted since its restart, so only the cluster's calls could be included.
    assert.ok(calls.length > 10);
    assert.ok(calls.every((count) => count === 0));
  });

  it('allows a gateway to be removed', async () => {
    const [first, second] = cluster.gateways;
    const leavingStatus = await cluster.status(second!);
    const readCaCertificate = (name: 'gateway' | 'client') =>
      readFileSync(caCertificateFile(first!.layout.cluster, name), 'utf8');
    const gatewayCas = readCaCertificate('gateway');
    const etcdCas = readCaCertificate('client');
    await second!.stop();
    const isReportedDown = async (): Promise<boolean> =>
      (await cluster.status(first!)).members.some(
        ({ node, alive }) => node === leavingStatus.self && alive === false,
      );
    await until(isReportedDown, DOWN_TIMEOUT_MS, () => cluster.output());
    const { out } = await succeeds(
      cli(first!.settingsFile, 'cluster', 'remove', 'gw-2', '--reason', 'replaced'),
    );
    assert.match(out, /remove its user from the external etcd yourself/);
    assert.equal((await cluster.status(first!)).members.length, 1);
    await cluster.waitUntilSoleMember(first!);
    assert.notEqual(readCaCertificate('gateway'), gatewayCas);
    assert.equal(readCaCertificate('client'), etcdCas); // Unused: etcd's CAs belong to its operator.
    await addDomain(first!, 'alone-again.example');
  });

  it('gets a new generation from the longest log after losing its data', async () => {
    const { first } = cluster;
    const emptied = { key: 'sealgate/gen1/', end: 'sealgate/gen10' };
    await otherTenant().txn({ compare: [], success: [{ type: 'delete', ...emptied }] });
    await cluster.waitForStatus(first, ({ writable }) => !writable);
    const words = ['cluster', 'recover', '--confirm-dead', 'none', '--reason', 'their disk died'];
    await succeeds(cli(first.settingsFile, ...words));
    await cluster.waitForStatus(first, ({ generation, writable }) => generation === 2 && writable);
    await addDomain(first, 'second-generation.example');
    await cluster.waitForDomain(first, 'alone-again.example');
  });
});

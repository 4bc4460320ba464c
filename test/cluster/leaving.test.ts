/**
 * Gateways that fail, leave or are removed. Mail and changes keep flowing, and a removed gateway loses all access.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { loadGatewayTls } from '#node/cluster/membership/authorities/node-certificates.ts';
import { type KnownMember, readClusterFile } from '#node/cluster/membership/cluster-file.ts';
import { createQuorumClient, etcdEndpoints } from '#node/cluster/membership/etcd/etcd-access.ts';
import { findEtcdPid } from '#node/cluster/membership/etcd/etcd-process.ts';
import { createPeerClient } from '#node/cluster/peer/link/peer-client.ts';
import { stopEtcdMembers } from '#test/support/cluster/process-watchdog.ts';
import { addDomain as change, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { assertReportsCondition } from './assert-condition.ts';
import { flowsUntil } from './background-traffic.ts';
import { forge, probeAccess } from './former-cas.ts';

const REQUEST_TIMEOUT_MS = 10_000;
const WAIT_MS = 120_000; // Includes the start of a gateway on two busy cores.
let cluster: ScratchCluster;

before(async () => {
  cluster = await ScratchCluster.start();
  await cluster.init();
  await cluster.join();
  await cluster.join();
  await cluster.voting(3);
});
after(() => cluster?.remove());

describe('a cluster of three', () => {
  it('reports that it is healthy', async () => {
    await assertReportsCondition(cluster, cluster.first, 'well', null);
  });
});

describe("a gateway's etcd member", () => {
  it('keeps running when the gateway is killed, and is adopted at the next start', async () => {
    const [, second] = cluster.gateways as [Gateway, Gateway];
    const folder = join(second.layout.etcd, 'gen1');
    const pid = findEtcdPid(folder);
    assert.ok(pid);
    await second.stop('SIGKILL');
    assert.equal(findEtcdPid(folder), pid);
    await change(cluster.first, 'while-away.example');
    await second.start();
    await cluster.waitForDomain(second, 'while-away.example');
    assert.equal(findEtcdPid(folder), pid);
  });
});

describe('a gateway that is down together with its etcd member', () => {
  it('does not block changes; when a second one fails, changes are rejected with a clear error', async () => {
    const [first, second, third] = cluster.gateways as [Gateway, Gateway, Gateway];
    await third.stop('SIGKILL');
    await stopEtcdMembers(third.layout);
    await change(second, 'third-is-gone.example');
    await cluster.waitForDomain(first, 'third-is-gone.example');
    await assertReportsCondition(
      cluster,
      first,
      'gateway-gone',
      /No response from gw-3\. The other gateways continue to process mail/,
    );
    await second.stop('SIGKILL');
    await stopEtcdMembers(second.layout);
    await assertReportsCondition(cluster, first, 'cut-off', /Not accepting mail: this gateway is isolated/);
    const refused = change(first, 'nobody-agrees.example');
    await assert.rejects(refused, /Changes cannot be saved at the moment/);
    const { code, out } = await cli(first.settingsFile, 'cluster');
    assert.equal(code, 1);
    assert.match(out, /no changes can be made/);
    await Promise.all([second.start(), third.start()]);
    await cluster.waitForStatus(first, ({ writable, members }) => writable && members.every((m) => m.alive));
    await cluster.waitForDomain(third, 'third-is-gone.example');
  });
});

describe('a member that the operator wants to remove', () => {
  it('is not removed if that would leave two voters, or while it is running', async () => {
    const { settingsFile } = cluster.first;
    const leavingTwoVoters = await cli(
      settingsFile,
      'cluster',
      'remove',
      'gw-3',
      '--without-drain',
      '--reason',
      'test',
    );
    assert.equal(leavingTwoVoters.code, 1);
    assert.match(leavingTwoVoters.error, /Two voting members would be left/);
    const whileRunning = cluster.first.admin.mutate('cluster.remove', { member: 'gw-3', reason: 'test' });
    await assert.rejects(whileRunning, /gw-3 is running and has not handed over its messages/);
    const unknown = await cli(settingsFile, 'cluster', 'remove', 'gw-9', '--reason', 'test');
    assert.match(unknown.error, /There is no member/);
  });

  it('is replaced by a fourth gateway; its vote, its etcd user and the keys it knew become useless', async () => {
    const { settingsFile } = cluster.first;
    await cluster.join('gateway');
    const statusBefore = await cluster.status(cluster.first);
    const third = statusBefore.members.find(({ name }) => name === 'gw-3')!;
    const plan = await succeeds(cli(settingsFile, 'cluster', 'remove', 'gw-3', '--dry-run'));
    assert.match(plan.out, /cluster key is replaced/);
    const removed = cluster.gateways[2]!;
    const known = readClusterFile(cluster.first.layout)!.members.filter(({ name }) => name !== 'gw-3');
    const forged = await forge(removed.layout, known[0]!);
    const [, second] = known as [KnownMember, KnownMember];
    const fullAccess = { client: true, peer: true, gateway: true };
    const hasFullAccess = async () =>
      isDeepStrictEqual(await probeAccess(forged, second, cluster.first.layout), fullAccess);
    await until(
      hasFullAccess,
      WAIT_MS,
      () => `the keys of a current member are rejected\n${cluster.output()}`,
    );
    await succeeds(cli(settingsFile, 'cluster', 'remove', 'gw-3', '--without-drain', '--reason', 'stolen'));
    const remaining = cluster.gateways.slice(0, 2);
    const seenOn = cluster.gateways[3]!;
    await flowsUntil(cluster, waitForCaRenewal(), {
      changesOn: remaining,
      mailsOn: remaining.slice(0, 1),
      domain: 'while-away.example',
      seenOn,
    });
    const noAccess = { client: false, peer: false, gateway: false };
    for (const member of known) {
      assert.deepEqual(await probeAccess(forged, member, cluster.first.layout), noAccess, member.name);
    }
    await change(cluster.gateways[3]!, 'fourth-votes.example');
    await cluster.waitForDomain(cluster.first, 'fourth-votes.example');
    await assertRejectsChanges(cluster.gateways[2]!);
    await assertLockedOut(cluster.gateways[2]!);
    const joinArgs = await cluster.token();
    const data = cluster.gateways[2]!.layout.root;
    assert.ok(existsSync(join(data, 'cluster', 'cluster.json')));
    assert.ok(readFileSync(join(data, 'ledger', 'identity.json'), 'utf8').includes(third.node));
    const joined = await cli(cluster.gateways[2]!.settingsFile, 'cluster', 'join', ...joinArgs);
    assert.equal(joined.code, 1);
  });
});

/** All follow-up work for the removal of gw-3 completes, although one of the gateways doing it is killed. */
async function waitForCaRenewal(): Promise<void> {
  const [, second] = cluster.gateways as [Gateway, Gateway];
  await cluster.waitForStatus(cluster.first, ({ progress }) =>
    progress.some((step) => /^the cluster's CAs .* step \d of 3/.test(step)),
  );
  await second.stop('SIGKILL');
  await second.start();
  await cluster.waitForStatus(
    cluster.first,
    ({ members, writable }) =>
      writable &&
      members.filter(({ engine }) => engine?.state === 'voter').length === 3 &&
      members.every(({ name, role }) => name !== 'gw-3' && role === 'voter'),
  );
  const isKeyRotated = async (): Promise<boolean> => {
    const events = await cluster.first.admin.query<{ rows: { kind: string }[] }>('audit.events', {
      search: 'ClusterKeyRotated',
    });
    return events.rows.length === 1;
  };
  await until(isKeyRotated, WAIT_MS, () => `the key was not replaced\n${cluster.output()}`);
  await cluster.waitForStatus(cluster.first, ({ progress, writable }) => writable && progress.length === 0);
}

/** The removed gateway rejects changes, and gives the reason. */
async function assertRejectsChanges(removed: Gateway): Promise<void> {
  await assert.rejects(
    change(removed, 'i-am-gone.example'),
    /Changes cannot be saved at the moment|is not responding/,
  );
  await assert.rejects(assertHasDomain(cluster.first, 'i-am-gone.example'));
}

/** Its files give no access to etcd or the other gateways, and decrypt none of their messages. */
async function assertLockedOut({ layout }: Gateway): Promise<void> {
  const file = readClusterFile(layout)!;
  const endpoints = etcdEndpoints({ ...file, members: file.members.filter(({ name }) => name === 'gw-1') });
  for (const as of ['etcd-client', 'etcd-root'] as const) {
    const quorum = createQuorumClient(layout, file, endpoints, as);
    await assert.rejects(
      quorum.range({ key: 'head' }, { timeoutMs: REQUEST_TIMEOUT_MS }),
      { code: 'unavailable' },
      as,
    );
    quorum.close();
  }
  const peers = createPeerClient({
    tls: () => ({ ...loadGatewayTls(layout), ca: loadGatewayTls(cluster.first.layout).ca }),
    resolveAddress: (node) => file.members.find((member) => member.node === node)?.peerAddress ?? null,
  });
  const { node } = file.members.find(({ name }) => name === 'gw-1')!;
  const segmentRequest = { method: 'GET', path: '/log/segments/1', timeoutMs: REQUEST_TIMEOUT_MS };
  assert.equal((await peers.request(node, segmentRequest)).status, 401);
  peers.close();
  const known = readFileSync(layout.spoolPublicKey);
  for (const { layout: other } of [cluster.first, cluster.gateways[1]!, cluster.gateways[3]!]) {
    await until(
      () => !readFileSync(other.spoolPublicKey).equals(known),
      WAIT_MS,
      () => `mails are still sealed to a key that the removed gateway has\n${cluster.output()}`,
    );
  }
}

async function assertHasDomain(on: Gateway, domain: string): Promise<void> {
  const rows = await on.admin.query<{ domain: string }[]>('people.domains');
  if (!rows.some((row) => row.domain === domain)) throw new Error(`${domain} is missing`);
}

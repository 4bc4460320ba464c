/** What gateways learn about each other: that two machines share one identity, and which version each runs. */
import assert from 'node:assert/strict';
import { hostname } from 'node:os';
import { afterEach, beforeEach, describe, it } from 'node:test';
import type { LogStatus } from '#consensus/event-log.ts';
import { LOG_FORMAT } from '#domain/kernel/log-format.ts';
import { MemberCluster } from '#node/cluster/membership/member/member-cluster.ts';
import type { GatewaysProjection } from '#projections/gateways.ts';
import { FakeQuorum } from '#test/support/consensus/fake-quorum.ts';
import { until } from '#test/support/gateway/until.ts';

const TIMEOUT_MS = 60_000;
const LEASE_MS = 2000;
let quorum: FakeQuorum;
const members = ['gw-1', 'gw-2'].map((node) => ({
  node,
  name: node,
  role: 'voter',
  site: '',
  peerAddress: '',
}));
const gateways = {
  cluster: { status: 'formed', removed: [] },
  members,
  findMember: (requested: string) => members.find(({ node }) => node === requested) ?? null,
} as unknown as GatewaysProjection;
const status = { mode: 'voter', generation: 1, writable: true, reason: '' } as unknown as LogStatus;
const running: MemberCluster[] = [];

async function startMember(node: string, client = quorum.client()): Promise<MemberCluster> {
  const options = { quorum: client, gateways, clusterId: 'c', node, leaseTtlMs: LEASE_MS };
  const cluster = await MemberCluster.start({ ...options, status: () => status });
  running.push(cluster);
  return cluster;
}
const findMemberIn = async (cluster: MemberCluster, wantedNode = 'gw-1') =>
  (await cluster.view()).members.find(({ node }) => node === wantedNode)!;

beforeEach(() => {
  quorum = new FakeQuorum();
});
afterEach(async () => {
  for (const cluster of running.splice(0)) await cluster.close();
});

describe('two machines that run as one gateway', () => {
  it('are reported as duplicates on every gateway, until the copy is shut down', async () => {
    const original = await startMember('gw-1');
    const other = await startMember('gw-2');
    const copy = await startMember('gw-1');
    for (const cluster of [original, other, copy]) {
      await until(
        async () => (await findMemberIn(cluster)).twinHosts.length === 2,
        TIMEOUT_MS,
        () => 'the duplicate gateway is not reported',
      );
      assert.deepEqual((await findMemberIn(cluster)).twinHosts, [hostname(), hostname()]);
      assert.deepEqual((await findMemberIn(cluster, 'gw-2')).twinHosts, []);
    }
    await copy.close(); // Its lease expires.
    await until(
      async () => (await findMemberIn(other)).twinHosts.length === 0 && (await findMemberIn(other)).alive,
      TIMEOUT_MS,
      () => 'the original is still reported as down or as duplicated',
    );
  });
});

describe('an upgraded gateway that starts without a quorum', () => {
  it('announces its new version when the quorum is back', async () => {
    const other = await startMember('gw-2');
    const waitForLogFormat = (format: number) =>
      until(
        async () => (await findMemberIn(other)).maxLogFormat === format,
        TIMEOUT_MS,
        () => `gw-1 is not known to read format ${format}`,
      );
    process.env.SEALGATE_TEST_READS_FORMAT = '2';
    try {
      const older = await startMember('gw-1');
      await waitForLogFormat(2);
      await older.close();
    } finally {
      delete process.env.SEALGATE_TEST_READS_FORMAT;
    }
    const client = Object.assign(quorum.client(), { reachable: false });
    await startMember('gw-1', client);
    client.reachable = true;
    await waitForLogFormat(LOG_FORMAT);
  });
});

/**
 * Events and spool claims that only the survivor's etcd member had are carried into the new generation. Unreadable etcd
 * data is reported and does not prevent recovery.
 */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import type { EtcdQuorum } from '#consensus/etcd/etcd-quorum.ts';
import { decodeHead, HEAD } from '#consensus/replicated/quorum-keys.ts';
import { readClusterFile } from '#node/cluster/membership/cluster-file.ts';
import { createQuorumClient } from '#node/cluster/membership/etcd/etcd-access.ts';
import { urlToEndpoint } from '#node/cluster/membership/etcd/local-etcd.ts';
import {
  jsonBytes,
  parseSpoolClaim,
  SPOOL_PREFIX,
  type SpoolClaim,
} from '#node/cluster/membership/etcd/member-keys.ts';
import { killAll, killWithEtcd } from '#test/support/cluster/kill-gateway.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';

const WITHIN_MS = 180_000;
const EPOCH = 5;

const recoverArgs = (dead: string): string[] => [
  'cluster',
  'recover',
  '--confirm-dead',
  dead,
  '--reason',
  'burnt',
];

function connectToEtcd({ layout }: Gateway): EtcdQuorum {
  const file = readClusterFile(layout)!;
  const self = file.members.find(({ node }) => node === file.node)!;
  return createQuorumClient(layout, file, [urlToEndpoint(self.etcdClient)]);
}

/** What a gateway's own etcd member knows: the head of the log, and the owner of a gateway's spool. */
async function readMemberState(
  on: Gateway,
  node: string,
): Promise<{ head: bigint; claim: SpoolClaim | null }> {
  const quorum = connectToEtcd(on);
  try {
    const [head] = (await quorum.range({ key: HEAD, serializable: true })).values;
    const [claim] = (await quorum.range({ key: SPOOL_PREFIX + node, serializable: true })).values;
    return { head: decodeHead(head!.value)!.position, claim: parseSpoolClaim(claim) };
  } finally {
    quorum.close();
  }
}

/** Claims a spool, like a gateway that adopts the messages of a lost one. */
async function claimSpool(by: Gateway, node: string): Promise<void> {
  const quorum = connectToEtcd(by);
  const value = jsonBytes({ epoch: EPOCH, owner: readClusterFile(by.layout)!.node } satisfies SpoolClaim);
  await quorum.txn({ compare: [], success: [{ type: 'put', key: SPOOL_PREFIX + node, value }] });
  quorum.close();
}

describe('a survivor whose log was behind its own etcd member', () => {
  let cluster: ScratchCluster;
  let first: Gateway;
  let second: Gateway;
  let third: Gateway;
  before(async () => {
    cluster = await ScratchCluster.voters(3);
    [first, second, third] = cluster.gateways as [Gateway, Gateway, Gateway];
  });
  after(() => cluster?.remove());

  it('carries the events and claims that only that member had into the new generation', async () => {
    const { node } = readClusterFile(first.layout)!;
    await killAll(first);
    await addDomain(second, 'only-in-the-engine.example');
    await claimSpool(second, node);
    await until(
      async () => isDeepStrictEqual(await readMemberState(first, node), await readMemberState(second, node)),
      WITHIN_MS,
      () => `etcd on the surviving gateway is behind\n${cluster.output()}`,
    );
    assert.equal((await readMemberState(first, node)).claim?.epoch, EPOCH);
    await killWithEtcd(second);
    await killWithEtcd(third);
    await first.start();
    await cluster.waitForStatus(first, ({ writable }) => !writable);
    const domainsBefore = await first.admin.query<{ domain: string }[]>('people.domains');
    assert.ok(
      !domainsBefore.some(({ domain }) => domain === 'only-in-the-engine.example'),
      'the log is behind',
    );
    await succeeds(cli(first.settingsFile, ...recoverArgs('gw-2,gw-3')));
    const { warnings } = await cluster.waitForStatus(
      first,
      ({ generation, writable }) => generation === 2 && writable,
    );
    assert.deepEqual(
      warnings.filter((warning) => warning.includes('could not be read')),
      [],
    );
    await cluster.waitForDomain(first, 'only-in-the-engine.example');
    await cluster.waitUntilSoleMember(first);
    await addDomain(first, 'second-generation.example');
    const spools = JSON.parse(readFileSync(join(first.layout.cluster, 'spools.json'), 'utf8')) as Record<
      string,
      SpoolClaim
    >;
    assert.ok((spools[node]?.epoch ?? 0) >= EPOCH, 'the claim was carried over');
    const etcdFolders = readdirSync(first.layout.etcd);
    assert.ok(!etcdFolders.includes('scratch'), 'the copy is deleted');
    assert.ok(
      etcdFolders.some((name) => name.startsWith('left-gen1-')),
      'the data are kept',
    );
  });
});

describe('a survivor whose etcd data cannot be read', () => {
  let cluster: ScratchCluster;
  before(async () => {
    cluster = await ScratchCluster.start();
    await cluster.init();
    await cluster.join();
  });
  after(() => cluster?.remove());

  it('recovers from the logs and reports what may be missing', async () => {
    const [first, second] = cluster.gateways as [Gateway, Gateway];
    await cluster.waitUntilHealthy(first);
    await addDomain(first, 'known.example');
    await killWithEtcd(second);
    await killWithEtcd(first);
    const log = join(first.layout.etcd, 'gen1', 'data', 'member', 'wal');
    for (const name of readdirSync(log)) writeFileSync(join(log, name), 'no log of etcd');
    await first.start();
    await cluster.waitForStatus(first, ({ writable }) => !writable);
    await succeeds(cli(first.settingsFile, ...recoverArgs('gw-2')));
    const { warnings } = await cluster.waitForStatus(
      first,
      ({ generation, writable }) => generation === 2 && writable,
    );
    const unreadWarning = warnings.find((warning) => warning.includes('could not be read'));
    assert.ok(unreadWarning, JSON.stringify(warnings));
    const [folder = ''] = /\S*left-gen1-\d+/.exec(unreadWarning) ?? [];
    assert.ok(existsSync(folder));
    await cluster.waitForDomain(first, 'known.example');
    await cluster.waitUntilSoleMember(first);
    await addDomain(first, 'goes-on.example');
    rmSync(folder, { recursive: true });
    await cluster.waitForStatus(first, (status) => !status.warnings.includes(unreadWarning));
  });
});

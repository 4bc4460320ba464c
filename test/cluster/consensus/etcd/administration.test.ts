/** Adding and removing members, and reclaiming space in a full store, with a real etcd. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { EtcdRefusal } from '#consensus/etcd/call-failure.ts';
import { EtcdAdministration } from '#consensus/etcd/etcd-administration.ts';
import type { EtcdQuorum } from '#consensus/etcd/etcd-quorum.ts';
import { enableAuthentication } from '#consensus/etcd/gateway-access.ts';
import { reclaimSpace } from '#consensus/etcd/reclaim-space.ts';
import { formatEtcdVersion } from '#consensus/etcd/version-rules.ts';
import { QuorumError, type QuorumErrorCode } from '#consensus/key-value-quorum.ts';
import { EtcdMembers, installedVersion } from '#test/support/consensus/etcd/etcd-members.ts';
import { until } from '#test/support/gateway/until.ts';

const VALUE = Buffer.from('v');

const tryPromote = (administration: EtcdAdministration, id: bigint): Promise<boolean> =>
  administration.promote(id).then(
    () => true,
    (error) => {
      if (!(error instanceof EtcdRefusal) || error.reason !== 'learner-not-ready') throw error;
      return false;
    },
  );
const describeLag = (): string => 'the learner has not caught up';

describe('members', () => {
  let etcd: EtcdMembers;
  before(async () => {
    etcd = await EtcdMembers.start({ count: 1 });
  });
  after(() => etcd.remove());

  it('a member joins as a learner, is promoted once it has caught up, and is removed', async () => {
    const { administration } = etcd;
    await etcd.quorum().txn({ compare: [], success: [{ type: 'put', key: 'before', value: VALUE }] });
    const { index, id } = await etcd.join();
    const { peerUrl } = etcd.members[index]!.start.self;
    assert.equal(
      (await administration.addLearner(peerUrl)).id,
      id,
      'adding a learner twice returns the same ID',
    );
    const learner = (await administration.members()).find((member) => member.id === id);
    assert.equal(learner?.learner, true);
    await until(() => tryPromote(administration, id), 60_000, describeLag);
    await administration.promote(id);
    assert.deepEqual(
      (await administration.members()).map((member) => member.learner),
      [false, false],
    );
    const other = etcd.quorum({ first: index });
    assert.equal((await other.range({ key: 'before' })).values.length, 1);

    await administration.remove(id);
    await administration.remove(id);
    assert.equal((await administration.members()).length, 1);
    await etcd.kill(index);
    etcd.members.pop();
  });

  it('a member reports its own status', async () => {
    const status = await etcd.administration.status(etcd.addresses[0]!);
    assert.equal(status.version, formatEtcdVersion(installedVersion));
    assert.equal(status.leader, status.memberId);
    assert.ok(status.dbBytes > 0);
    assert.ok(status.dbInUseBytes > 0);
    assert.ok(status.dbInUseBytes <= status.dbBytes);
    assert.deepEqual(status.errors, []);
  });

  it('a transaction that writes a key twice or is too large throws EtcdRefusal', async () => {
    const put = { type: 'put', key: 'twice', value: VALUE } as const;
    const quorum = etcd.quorum();
    await assert.rejects(quorum.txn({ compare: [], success: [put, put] }), EtcdRefusal);
    const huge = { ...put, value: Buffer.alloc(2 * 1024 * 1024) };
    await assert.rejects(quorum.txn({ compare: [], success: [huge] }), EtcdRefusal);
  });
});

describe('a learner, with certificate authentication enabled', () => {
  let etcd: EtcdMembers;
  before(async () => {
    etcd = await EtcdMembers.start({ count: 1 });
  });
  after(() => etcd.remove());

  it('is promoted, even through a member that is not the leader', async () => {
    const follower = await etcd.join();
    await until(() => tryPromote(etcd.administration, follower.id), 60_000, describeLag);
    await enableAuthentication(etcd.administration, 'gw-1-0a1b2c3d');
    assert.notEqual(await etcd.leader(), follower.index);
    const options = { endpoints: [etcd.addresses[follower.index]!], credentials: etcd.root };
    const administration = new EtcdAdministration(options);
    const { id } = await etcd.join();
    await until(() => tryPromote(administration, id), 60_000, describeLag);
    administration.close();
  });
});

describe('without a majority', () => {
  let etcd: EtcdMembers;
  before(async () => {
    etcd = await EtcdMembers.start({ count: 2 });
  });
  after(() => etcd.remove());

  it('the remaining member still lists the members', async () => {
    await etcd.kill(1);
    const { administration } = etcd;
    await until(
      async () => (await administration.status(etcd.addresses[0]!)).leader === 0n,
      60_000,
      () => 'it still has a leader',
    );
    assert.equal((await administration.knownMembers()).length, 2);
  });
});

const QUOTA_BYTES = 16 * 1024 * 1024;

describe('a full store', () => {
  let etcd: EtcdMembers;
  let quorum: EtcdQuorum;
  before(async () => {
    etcd = await EtcdMembers.start({ count: 3, quotaBytes: QUOTA_BYTES });
    quorum = etcd.quorum();
  });
  after(() => etcd.remove());
  const getCode = (error: unknown): QuorumErrorCode => {
    assert.ok(error instanceof QuorumError, String(error));
    return error.code;
  };
  const putKey = (key: string) =>
    quorum.txn({ compare: [], success: [{ type: 'put', key, value: Buffer.alloc(100_000) }] });

  it('reports the condition, still reads and deletes, and accepts writes again once space is reclaimed', async () => {
    const acknowledged = new Set<string>();
    const rejected = new Set<string>();
    for (let i = 0; rejected.size === 0; i += 4) {
      const keys = [0, 1, 2, 3].map((n) => `events/${String(i + n).padStart(6, '0')}`);
      await Promise.all(
        keys.map((key) =>
          putKey(key).then(
            () => acknowledged.add(key),
            (error) => {
              assert.equal(getCode(error), 'no-space');
              rejected.add(key);
            },
          ),
        ),
      );
    }
    const stored = await quorum.range({ key: 'events/', end: 'events0', keysOnly: true });
    const found = new Set(stored.values.map(({ key }) => key)); // Some of the rejected writes may have been applied.
    assert.deepEqual(
      [...acknowledged].filter((key) => !found.has(key)),
      [],
    );

    assert.equal(await quorum.grant(60_000).catch(getCode), 'no-space');
    assert.equal(await putKey('more').catch(getCode), 'no-space');
    const trim = { type: 'delete', key: 'events/', end: 'events/000100' } as const;
    const { results } = await quorum.txn({ compare: [], success: [trim] });
    assert.deepEqual(results, [{ type: 'delete', deleted: 100 }]);

    assert.ok((await etcd.administration.alarms()).some(({ kind }) => kind === 'no-space'));
    const reclaimed = await reclaimSpace(etcd.administration, etcd.addresses, QUOTA_BYTES);
    assert.ok(reclaimed.disarmed >= 1);
    assert.ok(reclaimed.afterBytes < reclaimed.beforeBytes / 2);
    assert.deepEqual(reclaimed.left, []);
    assert.deepEqual(await etcd.administration.alarms(), []);
    await putKey('more');
    await quorum.revoke((await quorum.grant(60_000)).id);
    const remaining = await quorum.range({ key: 'events/', end: 'events0', keysOnly: true });
    assert.equal(remaining.values.length, stored.values.length - 100);
  });
});

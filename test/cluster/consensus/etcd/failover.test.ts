/** Three real members, one of which is killed or stopped: what a response still guarantees, and where the next call goes. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { EtcdQuorum } from '#consensus/etcd/etcd-quorum.ts';
import { QuorumError } from '#consensus/key-value-quorum.ts';
import { EtcdMembers } from '#test/support/consensus/etcd/etcd-members.ts';
import { until } from '#test/support/gateway/until.ts';

const value = Buffer.from('v');
const putKey = (quorum: EtcdQuorum, key: string, options = {}) =>
  quorum.txn({ compare: [], success: [{ type: 'put', key, value }] }, options);

describe('when an etcd member fails', () => {
  let etcd: EtcdMembers;
  before(async () => {
    etcd = await EtcdMembers.start({ count: 3 });
  });
  after(() => etcd.remove());

  /** Puts keys one at a time until `enough`. Returns the acknowledged keys and those whose outcome is unknown. */
  async function putKeysUntil(quorum: EtcdQuorum, name: string, enough: (done: number) => boolean) {
    const done: string[] = [];
    const never: string[] = [];
    const unclear: string[] = [];
    for (let i = 0; !enough(done.length); i += 1) {
      const key = `${name}/${String(i).padStart(6, '0')}`;
      try {
        await putKey(quorum, key);
        done.push(key);
      } catch (error) {
        assert.ok(error instanceof QuorumError, String(error));
        assert.match(error.code, /^(unclear|unavailable)$/);
        (error.code === 'unclear' ? unclear : never).push(key);
      }
    }
    const { values } = await quorum.range({ key: `${name}/`, end: `${name}0` });
    return { done, never, unclear, found: values.map(({ key }) => key) };
  }

  for (const [name, signal] of [
    ['killed', 'SIGKILL'],
    ['stopped', 'SIGSTOP'],
  ] as const)
    it(`the leader is ${name} under load: no acknowledged key is lost, and no rejected key is stored`, async () => {
      const leader = await etcd.leader();
      const quorum = etcd.quorum({ first: leader });
      let writesAfterFailure = 0;
      let hasFailed = false;
      const load = putKeysUntil(quorum, name, (count) => {
        if (count === 100 && !hasFailed) {
          hasFailed = true;
          if (signal === 'SIGKILL') void etcd.kill(leader);
          else etcd.pause(leader);
        }
        if (hasFailed) writesAfterFailure += 1;
        return writesAfterFailure > 100;
      });
      const { done, never, found } = await load;
      const storedKeys = new Set(found);
      assert.deepEqual(
        done.filter((key) => !storedKeys.has(key)),
        [],
      );
      assert.deepEqual(
        never.filter((key) => storedKeys.has(key)),
        [],
      );
      if (signal === 'SIGKILL') await etcd.restart(leader);
      else etcd.resume(leader);
      await etcd.ready();
    });

  it('a write pending at a stopped leader is abandoned once a new leader is elected, long before its timeout', async () => {
    async function sendToPausedLeader(): Promise<unknown> {
      const leader = await etcd.leader();
      const quorum = etcd.quorum({ first: (leader + 1) % 3 });
      await putKey(quorum, 'warm');
      etcd.pause(leader);
      try {
        return await putKey(quorum, 'held', { timeoutMs: 120_000 }).catch((error) => error);
      } finally {
        etcd.resume(leader);
        await etcd.ready();
      }
    }
    // A caller that is stalled during the election misses it and waits for etcd's own error. Try another round in that
    // case.
    const isAbandoned = (outcome: unknown): boolean =>
      /the leader it was sent to is gone/.test(String(outcome));
    let outcome = await sendToPausedLeader();
    for (let round = 1; round < 5 && !isAbandoned(outcome); round += 1) outcome = await sendToPausedLeader();
    assert.ok(isAbandoned(outcome), String(outcome));
    assert.equal((outcome as QuorumError).code, 'unclear');
  });

  it('calls succeed while the preferred member is down, and after it has restarted', async () => {
    const leader = await etcd.leader();
    const first = (leader + 1) % 3;
    const quorum = etcd.quorum({ first });
    await putKey(quorum, 'before');
    await etcd.kill(first);
    assert.equal((await quorum.range({ key: 'before' })).values.length, 1);
    await putKey(quorum, 'meanwhile');
    await etcd.restart(first);
    await putKey(quorum, 'afterwards');
  });

  it('a watch on a stopped member reports the failure, and a watch on another member continues', async () => {
    const first = ((await etcd.leader()) + 1) % 3;
    const quorum = etcd.quorum({ first });
    const changedKeys: string[] = [];
    const watch = quorum.watch({ key: 'w/', end: 'w0', from: 1n }, (changes) => {
      changedKeys.push(...changes.map(({ value: { key } }) => key));
    });
    await putKey(quorum, 'w/1');
    await until(
      () => changedKeys.length === 1,
      10_000,
      () => 'the watch reported no change',
    );
    etcd.pause(first);
    try {
      await assert.rejects(watch.done, { code: 'unavailable' });
      const again = Promise.withResolvers<void>();
      const second = quorum.watch({ key: 'w/', end: 'w0', from: 1n }, () => again.resolve());
      await again.promise;
      second.stop();
    } finally {
      etcd.resume(first);
    }
  });

  it('a lease outlives the member that granted it', async () => {
    const first = await etcd.leader();
    const quorum = etcd.quorum({ first });
    const { id } = await quorum.grant(60_000);
    await etcd.kill(first);
    assert.ok((await quorum.keepAlive(id)) > 0);
    await etcd.restart(first);
    await quorum.revoke(id);
    await assert.rejects(quorum.keepAlive(id), { code: 'not-found' });
  });

  it('without a quorum, reads and writes fail as unavailable once the loss of the leader is noticed, and the write is not applied', async () => {
    const leader = await etcd.leader();
    const second = (leader + 1) % 3;
    const third = (leader + 2) % 3;
    const quorum = etcd.quorum({ first: third });
    await putKey(quorum, 'last');
    await etcd.kill(leader);
    await etcd.kill(second);
    const hasNoLeader = async () =>
      (await etcd.administration.status(etcd.members[third]!.address).catch(() => null))?.leader === 0n;
    await until(hasNoLeader, 20_000, () => 'the remaining member still reports a leader');
    await assert.rejects(putKey(quorum, 'lost', { timeoutMs: 500 }), { code: 'unavailable' });
    await assert.rejects(quorum.range({ key: 'last' }, { timeoutMs: 500 }), { code: 'unavailable' });
    etcd.run(leader);
    etcd.run(second);
    await etcd.ready();
    assert.deepEqual((await quorum.range({ key: 'lost' })).values, []);
  });

  it('a call fails as unavailable if it is aborted before it is sent, or if the client is closed', async () => {
    const quorum = etcd.quorum();
    await assert.rejects(putKey(quorum, 'x', { signal: AbortSignal.abort() }), { code: 'unavailable' });
    const watch = quorum.watch({ key: 'x' }, () => {});
    quorum.close();
    await watch.done;
    await assert.rejects(putKey(quorum, 'x', { timeoutMs: 200 }), { code: 'unavailable' });
  });
});

/** Each cluster job runs on one gateway, which polls its lock without causing writes in etcd. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { OwnLease } from '#node/cluster/membership/member/own-lease.ts';
import { FakeQuorum } from '#test/support/consensus/fake-quorum.ts';

it('a job lock has one holder, is only read while it is held, and is taken over from a non-member', async (t) => {
  const etcd = new FakeQuorum();
  const members = new Set(['a', 'b']);
  let writeCount = 0;
  const createLease = (node: string): OwnLease => {
    const quorum = etcd.client();
    const txn = quorum.txn.bind(quorum);
    quorum.txn = (request, ...rest) => {
      if (request.success.some(({ type }) => type !== 'range')) writeCount += 1;
      return txn(request, ...rest);
    };
    const isMember = (other: string): boolean => members.has(other);
    const lease = new OwnLease({ quorum, node, ttlMs: 600_000, isMember, onChange: () => {} });
    t.after(() => lease.close());
    return lease;
  };
  const a = createLease('a');
  const b = createLease('b');
  await Promise.all([a.start(), b.start()]);
  const [holder, rival, holderAgain] = await Promise.all([
    a.acquireJobLock('crl'),
    b.acquireJobLock('crl'),
    a.acquireJobLock('crl'),
  ]);
  assert.deepEqual({ holder, rival, holderAgain }, { holder: true, rival: false, holderAgain: true });
  writeCount = 0;
  assert.equal(await a.acquireJobLock('crl'), true);
  assert.equal(await b.acquireJobLock('crl'), false);
  assert.equal(writeCount, 0);
  members.delete('a');
  assert.equal(await b.acquireJobLock('crl'), true);
  assert.equal(await a.acquireJobLock('crl'), false);
});

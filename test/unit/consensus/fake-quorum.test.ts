/** Runs the port's contract against the fake, and tests its fault injection. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type KeyValueQuorum, QuorumError } from '#consensus/key-value-quorum.ts';
import { FakeQuorum } from '#test/support/consensus/fake-quorum.ts';
import { keyValueQuorumContract } from '#test/support/consensus/key-value-quorum-contract.ts';
import { type Fate, NO_FAULTS, randomFaults } from '#test/support/consensus/quorum-faults.ts';

keyValueQuorumContract('FakeQuorum', async () => {
  const quorum = new FakeQuorum();
  const first = quorum.client();
  const second = quorum.client();
  return {
    one: first,
    two: second,
    async dispose() {
      first.close();
      second.close();
    },
  };
});

const putKey = (client: KeyValueQuorum, key: string): Promise<unknown> =>
  client.txn({ compare: [], success: [{ type: 'put', key, value: Buffer.from('x') }] });

const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

describe('the fake quorum', () => {
  for (const { fate, code, done } of [
    { fate: 'lost', code: 'unavailable', done: false },
    { fate: 'unclear-undone', code: 'unclear', done: false },
    { fate: 'unclear-done', code: 'unclear', done: true },
  ] as const) {
    it(`${done ? 'applies' : 'does not apply'} a request whose fate is ${fate}`, async () => {
      const quorum = new FakeQuorum();
      const client = quorum.client({ ...NO_FAULTS, fate: (): Fate => fate });
      await assert.rejects(putKey(client, 'a'), { code });
      assert.equal(quorum.store.range({ key: 'a' }).values.length, done ? 1 : 0);
    });
  }

  it('applies a request whose fate is unclear-late after its caller has given up', async () => {
    const quorum = new FakeQuorum();
    const client = quorum.client({ ...NO_FAULTS, fate: (): Fate => 'unclear-late' });
    await assert.rejects(putKey(client, 'a'), { code: 'unclear' });
    assert.equal(quorum.store.range({ key: 'a' }).values.length, 0);
    await nextTurn();
    assert.equal(quorum.store.range({ key: 'a' }).values.length, 1);
  });

  it('rejects every put when it is full, but allows reads and deletes', async () => {
    const quorum = new FakeQuorum();
    const client = quorum.client();
    await putKey(client, 'a');
    quorum.store.full = true;
    await assert.rejects(putKey(client, 'b'), { code: 'no-space' });
    await assert.rejects(client.grant(1000), { code: 'no-space' });
    await client.txn({ compare: [], success: [{ type: 'delete', key: 'a' }] });
    assert.deepEqual((await client.range({ key: 'a' })).values, []);
  });

  it('serves only serializable reads without a majority', async () => {
    const quorum = new FakeQuorum();
    const client = quorum.client();
    await putKey(client, 'a');
    quorum.reachable = false;
    await assert.rejects(client.range({ key: 'a' }), QuorumError);
    assert.equal((await client.range({ key: 'a', serializable: true })).values.length, 1);
  });

  it('can drop or duplicate watch events', async () => {
    const rates = { latencyMsMax: 0, lost: 0, unclear: 0, watchShuffled: 0, watchBroken: 0, watchOld: 0 };
    for (const { watchLost, watchRepeated, expectedCount } of [
      { watchLost: 1, watchRepeated: 0, expectedCount: 0 },
      { watchLost: 0, watchRepeated: 1, expectedCount: 2 },
    ] as const) {
      const quorum = new FakeQuorum();
      const client = quorum.client(randomFaults({ ...rates, watchLost, watchRepeated }, () => 0.5));
      let changeCount = 0;
      client.watch({ key: 'a' }, () => {
        changeCount += 1;
      });
      await putKey(client, 'a');
      for (let i = 0; i < 5; i++) await nextTurn();
      assert.equal(changeCount, expectedCount);
    }
  });

  it('fails open watches as unavailable when it breaks them on request', async () => {
    const quorum = new FakeQuorum();
    const client = quorum.client();
    const watch = client.watch({ key: 'a' }, () => {});
    client.breakWatches();
    await assert.rejects(watch.done, { code: 'unavailable' });
  });
});

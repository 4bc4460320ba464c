/**
 * A quorum that is out of space. etcd returns the same error for writes that it has just applied and for writes that it
 * rejects.
 */
import assert from 'node:assert/strict';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { EVENTS } from '#consensus/replicated/quorum-keys.ts';
import { eventually, ScratchCluster } from '#test/support/consensus/replicated/scratch-cluster.ts';
import { collect, draft } from '#test/support/consensus/scratch-log.ts';

describe('a full quorum', () => {
  let cluster: ScratchCluster;
  beforeEach(async () => {
    cluster = await ScratchCluster.form();
  });
  afterEach(() => cluster.dispose());

  it('an append that was applied despite the error is recorded once and reported as successful', async () => {
    const { log } = await cluster.join();
    const other = (await cluster.join()).log;
    await log.append([draft('thing/1')], { expect: 'any' });
    cluster.quorum.store.fillsUpWith = EVENTS;
    const event = draft('thing/2');
    const result = await log.append([event], { expect: { stream: 'thing/2', version: 0 } });
    assert.deepEqual(result, { first: 2n, last: 2n, repeated: false });
    await eventually('the other gateway has it', () => other.status().localHead === 2n);
    assert.deepEqual(
      (await collect(other.read(1n))).map(({ stream }) => stream),
      ['thing/1', 'thing/2'],
    );
  });

  it('an append that was not applied is rejected, and succeeds when there is space again', async () => {
    const { log } = await cluster.join();
    cluster.quorum.store.full = true;
    const event = draft('thing/1');
    await assert.rejects(log.append([event], { expect: 'any' }), { code: 'quota-full' });
    assert.equal((await log.head('quorum')).position, 0n);
    cluster.quorum.store.full = false;
    const { repeated } = await log.append([event], { expect: 'any' });
    assert.equal(repeated, false);
  });

  it('a vault entry that was stored despite the error stays', async () => {
    const { vault } = (await cluster.join()).log;
    cluster.quorum.store.fillsUpWith = 'vault/';
    await vault.put('key/1', Buffer.from('sealed'));
    await assert.rejects(vault.put('key/2', Buffer.from('sealed')), { code: 'quota-full' });
    assert.equal(Buffer.from((await vault.get('key/1'))!).toString(), 'sealed');
    assert.equal(await vault.get('key/2'), null);
  });
});

/** A gateway follows a new generation only if its own log is a prefix of the new history. */
import assert from 'node:assert/strict';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { initialiseLog } from '#consensus/replicated/initialise-log.ts';
import { FakeQuorum } from '#test/support/consensus/fake-quorum.ts';
import {
  eventually,
  ScratchCluster,
  type ScratchGateway,
  SHORT_TIMING,
} from '#test/support/consensus/replicated/scratch-cluster.ts';
import { CLUSTER, collect, draft } from '#test/support/consensus/scratch-log.ts';

describe('a gateway that returns from an older generation', () => {
  let cluster: ScratchCluster;
  let returning: ScratchGateway;
  let survivor: ScratchGateway;
  let quorum: FakeQuorum;
  beforeEach(async () => {
    cluster = await ScratchCluster.form();
    returning = await cluster.join();
    survivor = await cluster.join();
    for (let i = 0; i < 20; i++) await returning.log.append([draft('shared')], { expect: 'any' });
    await eventually('the survivor has all events', () => survivor.log.status().localHead === 20n);
    await survivor.log.close();
    quorum = new FakeQuorum();
  });
  afterEach(() => cluster.dispose());

  /** The survivor starts generation 2 from its own log. */
  const recover = async (): Promise<void> => {
    survivor.log = await cluster.open(survivor, { timing: { ...SHORT_TIMING, pollTimeoutMs: 100 } });
    const head = await survivor.log.head('local');
    await initialiseLog(quorum.client(), { clusterId: CLUSTER, generation: 2 }, head);
    await cluster.reopen(survivor, { quorum: quorum.client() });
    await survivor.log.append([draft('new'), draft('new'), draft('new')], { expect: 'any' });
  };

  it('reports the divergence and becomes read-only if it has extra events, and keeps them', async () => {
    cluster.quorum.reachable = false;
    await recover();
    cluster.quorum.reachable = true;
    await eventually('the returning gateway is writable again', () => returning.log.status().writable);
    await returning.log.append([draft('surplus'), draft('surplus')], { expect: 'any' });
    const surplus = await collect(returning.log.readStream('surplus'));
    await cluster.reopen(returning, { quorum: quorum.client() });
    await eventually('it reports that its log has diverged', () =>
      /differs from the one|missing, altered/.test(returning.log.status().reason),
    );
    assert.equal(returning.log.status().writable, false);
    assert.deepEqual(await collect(returning.log.readStream('surplus')), surplus);
  });

  it('follows the new generation if it has no extra events', async () => {
    cluster.quorum.reachable = false;
    await recover();
    await returning.log.close();
    returning.log = await cluster.open(returning, { quorum: quorum.client() });
    await eventually('it has the new history', () => returning.log.status().localHead === 23n);
  });
});

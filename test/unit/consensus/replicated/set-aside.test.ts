/** Diverged histories: that of the new generation continues, and the other's events are kept next to the log. */
import assert from 'node:assert/strict';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { formLog } from '#consensus/replicated/form-log.ts';
import { divergedEvents, divergences, setDivergedAside } from '#consensus/replicated/set-aside.ts';
import { FakeQuorum } from '../../../support/consensus/fake-quorum.ts';
import {
  eventually,
  ScratchCluster,
  type ScratchGateway,
  SHORT_TIMING,
} from '../../../support/consensus/replicated/scratch-cluster.ts';
import { all, CLUSTER, draft } from '../../../support/consensus/scratch-log.ts';

describe('a gateway that returns from an older generation', () => {
  let cluster: ScratchCluster;
  let old: ScratchGateway;
  let survivor: ScratchGateway;
  let quorum: FakeQuorum;
  beforeEach(async () => {
    cluster = await ScratchCluster.form();
    old = await cluster.join();
    survivor = await cluster.join();
    for (let i = 0; i < 20; i++) await old.log.append([draft('shared')], { expect: 'any' });
    await eventually('both have it', () => survivor.log.status().localHead === 20n);
    await old.log.vault.put('data-key/a', Buffer.from('wrapped'));
    await survivor.log.close();
    quorum = new FakeQuorum();
  });
  afterEach(() => cluster.dispose());

  /** The survivor starts generation 2 from its own log. */
  const recover = async (): Promise<void> => {
    survivor.log = await cluster.open(survivor, { timing: { ...SHORT_TIMING, lookTimeoutMs: 100 } });
    const head = await survivor.log.head('local');
    await formLog(quorum.client(), { clusterId: CLUSTER, generation: 2 }, head);
    await cluster.reopen(survivor, { quorum: quorum.client() });
    await survivor.log.append([draft('new'), draft('new'), draft('new')], { expect: 'any' });
  };
  const aside = (): ReturnType<typeof setDivergedAside> =>
    setDivergedAside({ folder: old.folder, clusterId: CLUSTER }, cluster.peersOf(old.folder), 2);

  it('keeps its extra events, and follows the new generation', async () => {
    cluster.quorum.reachable = false;
    await recover();
    cluster.quorum.reachable = true;
    await eventually('the old one is writable again', () => old.log.status().writable);
    await old.log.append([draft('surplus'), draft('surplus')], { expect: 'any' });
    const surplus = await all(old.log.readStream('surplus'));
    await cluster.reopen(old, { quorum: quorum.client() });
    await eventually('it sees that its log is another', () =>
      /differs from the one|missing, altered/.test(old.log.status().reason),
    );
    assert.equal(old.log.status().writable, false);
    await old.log.close();

    const found = { generation: 2, first: 21n, last: 22n };
    assert.deepEqual(await aside(), found);
    assert.deepEqual(await divergences(old.folder), [found]);
    assert.deepEqual(await divergedEvents(old.folder, found), surplus);
    assert.equal(await aside(), null);

    old.log = await cluster.open(old, { quorum: quorum.client() });
    await eventually('it has the new history', () => old.log.status().localHead === 23n);
    assert.deepEqual(await all(old.log.read(1n)), await all(survivor.log.read(1n)));
    assert.equal((await old.log.scrub({ unhurried: false })).damage, null);
    assert.deepEqual(await old.log.vault.get('data-key/a'), Buffer.from('wrapped'));
    await old.log.append([draft('surplus')], { expect: { stream: 'surplus', version: 0 } });
  });

  it('sets nothing aside if it has no extra events', async () => {
    cluster.quorum.reachable = false;
    await recover();
    await old.log.close();
    assert.equal(await aside(), null);
    assert.deepEqual(await divergences(old.folder), []);
    old.log = await cluster.open(old, { quorum: quorum.client() });
    await eventually('it has the new history', () => old.log.status().localHead === 23n);
  });

  it('changes nothing if the histories have nothing in common', async () => {
    await old.log.close();
    const nobody = { segments: async function* empty() {} };
    const options = { folder: old.folder, clusterId: CLUSTER };
    await assert.rejects(setDivergedAside(options, nobody, 3), { code: 'log-damaged' });
    old.log = await cluster.open(old);
    assert.equal(old.log.status().localHead, 20n);
    assert.equal(old.log.status().reason, '');
  });
});

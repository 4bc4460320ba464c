/** A pair without a witness: while the standby is up, the voter's appends wait until it has stored them. */
import assert from 'node:assert/strict';
import { afterEach, beforeEach, describe, it } from 'node:test';
import {
  eventually,
  ScratchCluster,
  type ScratchGateway,
  SHORT_TIMING,
} from '#test/support/consensus/replicated/scratch-cluster.ts';
import { collect, draft } from '#test/support/consensus/scratch-log.ts';

const timing = { ...SHORT_TIMING, ackMs: 60_000 }; // Only immediate acknowledgements can arrive in time.

describe('a pair without a witness', () => {
  let cluster: ScratchCluster;
  let voter: ScratchGateway;
  let standby: ScratchGateway;
  let lease: bigint;
  beforeEach(async () => {
    cluster = await ScratchCluster.form();
    voter = await cluster.join({ timing, waitForStandby: { standby: 'gateway-2' } });
    standby = await cluster.join({ timing, mode: 'client', ackImmediately: true });
    const client = cluster.client();
    lease = (await client.grant(60_000)).id;
    const alive = { type: 'put' as const, key: 'alive/gateway-2', value: Buffer.from('{}'), lease };
    await client.txn({ compare: [], success: [alive] });
  });
  afterEach(() => cluster.dispose());

  it('has every acknowledged event on both gateways', async () => {
    const appends = Array.from({ length: 50 }, async () => {
      const { last } = await voter.log.append([draft('a')], { expect: 'any' });
      assert.ok(standby.log.status().localHead >= last);
    });
    await Promise.all(appends);
    assert.equal((await collect(standby.log.read(1n))).length, 50);
    assert.equal(voter.log.status().notice, '');
    await standby.log.append([draft('b')], { expect: 'any' });
  });

  it('waits for a slow standby; once the standby is gone, continues alone and counts the events that it lacks', async () => {
    await voter.log.append([draft('a')], { expect: 'any' });
    await standby.log.close();
    let isSettled = false;
    const append = voter.log.append([draft('a')], { expect: 'any' }).then(() => {
      isSettled = true;
    });
    await eventually('the voter has stored the event', () => voter.log.status().localHead === 2n);
    for (let turns = 0; turns < 50; turns++) await new Promise((turn) => setImmediate(turn));
    assert.equal(isSettled, false);
    await cluster.client().revoke(lease);
    await append;
    await eventually('the voter reports the missing standby', () =>
      /the standby is away; 1 events/.test(voter.log.status().notice),
    );
    assert.equal(voter.log.status().writable, true);
    standby.log = await cluster.open(standby, { timing, mode: 'client', ackImmediately: true });
    await eventually('the standby has caught up', () => standby.log.status().localHead === 2n);
  });

  it('counts only the events that the standby lacks now, also after a restart of the voter', async () => {
    const client = cluster.client();
    const alive = { type: 'put' as const, key: 'alive/gateway-2', value: Buffer.from('{}') };
    const waitForNotice = (count: number): Promise<void> =>
      eventually(`${count} events`, () => voter.log.status().notice.includes(`; ${count} events`));
    async function appendDuringOutage(events: number): Promise<void> {
      await standby.log.close();
      await client.txn({ compare: [], success: [{ type: 'delete', key: alive.key }] });
      for (let i = 0; i < events; i++) await voter.log.append([draft('a')], { expect: 'any' });
      await waitForNotice(events);
    }
    await appendDuringOutage(8);
    standby.log = await cluster.open(standby, { timing, mode: 'client', ackImmediately: true });
    await client.txn({ compare: [], success: [alive] });
    await eventually('the standby is back', () => voter.log.status().notice === '');
    await voter.log.append([draft('a')], { expect: 'any' });
    await appendDuringOutage(16);
    await voter.log.close();
    voter.log = await cluster.open(voter, { timing, waitForStandby: { standby: 'gateway-2' } });
    await waitForNotice(16);
  });

  it('settles pending appends when it is closed', async () => {
    await standby.log.close();
    const append = voter.log.append([draft('a')], { expect: 'any' });
    await eventually('the voter has stored the event', () => voter.log.status().localHead === 1n);
    await voter.log.close();
    await append;
  });
});

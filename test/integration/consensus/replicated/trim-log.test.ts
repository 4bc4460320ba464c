/** Trimming and its consequences: a gateway that was offline, a new gateway, and large bodies. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { prefixEnd } from '#consensus/key-value-quorum.ts';
import { checkpointKey } from '#consensus/replicated/quorum-keys.ts';
import { readTrimState, type TrimOptions, type TrimReport, trimLog } from '#consensus/replicated/trim-log.ts';
import {
  eventually,
  ScratchCluster,
  SHORT_TIMING,
} from '#test/support/consensus/replicated/scratch-cluster.ts';
import { CLUSTER, collect, draft } from '#test/support/consensus/scratch-log.ts';

const options = { timing: { ...SHORT_TIMING, checkpointEvents: 10 } };

function trim(cluster: ScratchCluster, overrides: Partial<TrimOptions> = {}): Promise<TrimReport> {
  return trimLog({
    quorum: cluster.quorum.client(),
    clusterId: CLUSTER,
    keys: cluster.keys,
    gateways: cluster.gateways.map(({ signer }) => signer.node),
    nowMs: Date.now(),
    compact: true,
    retainedEvents: 20n,
    timeoutMs: 1000,
    ...overrides,
  });
}

async function withCluster(run: (cluster: ScratchCluster) => Promise<void>): Promise<void> {
  const cluster = await ScratchCluster.form();
  try {
    await run(cluster);
  } finally {
    await cluster.dispose();
  }
}

/** Waits until every running gateway has stored the log up to `position`, and has signed and reported it. */
async function waitForAcknowledgements(
  cluster: ScratchCluster,
  position: bigint,
  gateways = cluster.gateways.length,
): Promise<void> {
  const { store } = cluster.quorum;
  await eventually('every gateway has acknowledged', () => {
    const acks = store
      .range({ key: 'ack/', end: 'ack0' })
      .values.map(({ value }) => JSON.parse(String(Buffer.from(value))));
    return acks.filter(({ seq }) => BigInt(seq) >= position).length === gateways;
  });
  await eventually('every gateway has signed', () => {
    const [last] = store.range({ key: checkpointKey(position - (position % 10n)) }).values;
    return last !== undefined && JSON.parse(String(Buffer.from(last.value))).length === gateways;
  });
}

const countQuorumEvents = (cluster: ScratchCluster): number =>
  cluster.quorum.store.range({ key: 'events/', end: prefixEnd('events/') }).values.length;

async function appendEvents(cluster: ScratchCluster, count: number): Promise<void> {
  for (let i = 0; i < count; i++) {
    const { log } = cluster.gateways[i % cluster.gateways.length]!;
    await log.append([draft(`thing/${i}`)], { expect: 'any' });
  }
}

describe('trimming the quorum', () => {
  it('keeps the configured tail, and removes what every gateway has and a majority has signed', () =>
    withCluster(async (cluster) => {
      await cluster.join(options);
      await cluster.join(options);
      await appendEvents(cluster, 65);
      await waitForAcknowledgements(cluster, 65n);
      const report = await trim(cluster);
      assert.equal(report.floor, 40n);
      assert.equal(report.removed, 40);
      assert.equal(countQuorumEvents(cluster), 25);
      assert.equal(cluster.quorum.store.range({ key: 'checkpoint/', end: 'checkpoint0' }).values.length, 3);
      assert.equal((await trim(cluster)).removed, 0);
      await appendEvents(cluster, 5);
      for (const { log } of cluster.gateways) {
        await eventually('the later events arrive', () => log.status().localHead === 70n);
        assert.equal(log.status().notice, '');
      }
    }));

  it('keeps the events that one of two gateways lacks, even after a week, until that gateway is no longer a member', () =>
    withCluster(async (cluster) => {
      const first = await cluster.join(options);
      const second = await cluster.join(options);
      await appendEvents(cluster, 20);
      await waitForAcknowledgements(cluster, 20n);
      await second.log.close();
      for (let i = 0; i < 40; i++) await first.log.append([draft(`more/${i}`)], { expect: 'any' });
      await waitForAcknowledgements(cluster, 60n, 1);
      const limited = await trim(cluster, { gateways: [first.signer.node, second.signer.node] });
      assert.equal(limited.floor, 20n);
      const overAWeekMs = 7 * 86_400_000 + 60_000;
      const nowMs = Date.now() + overAWeekMs;
      // One of two gateways is not a majority, so the checkpoints after 20 do not count.
      assert.equal((await trim(cluster, { nowMs })).floor, 20n);
      const trimOptions = {
        quorum: cluster.quorum.client(),
        clusterId: CLUSTER,
        keys: cluster.keys,
        timeoutMs: 1000,
      };
      const gateways = [first.signer.node, second.signer.node];
      const rules = { ...trimOptions, gateways, nowMs: Date.now(), retainedEvents: 20n };
      const state = await readTrimState(rules);
      assert.deepEqual(state, { head: 60n, floor: 20n, heldBy: `${second.signer.node} at 20` });
      const names = new Map([[second.signer.node, 'gateway-2']]);
      assert.equal((await readTrimState({ ...rules, names }))?.heldBy, 'gateway-2 at 20');
      const alone = await trim(cluster, { nowMs, gateways: [first.signer.node] });
      assert.equal(alone.floor, 40n);
      second.log = await cluster.open(second, options);
      await eventually('it has caught up through the other one', () => second.log.status().localHead === 60n);
      assert.equal(second.log.status().reason, '');
      assert.deepEqual(await collect(second.log.read(1n)), await collect(first.log.read(1n)));
    }));

  it('lets a new gateway catch up from the logs of the others', () =>
    withCluster(async (cluster) => {
      await cluster.join(options);
      await appendEvents(cluster, 45);
      await waitForAcknowledgements(cluster, 45n);
      assert.equal((await trim(cluster)).floor, 20n);
      const newGateway = await cluster.join(options);
      await eventually('the new gateway has all events', () => newGateway.log.status().localHead === 45n);
      await newGateway.log.append([draft('late/1')], { expect: { stream: 'late/1', version: 0 } });
    }));

  it('does nothing once another gateway holds the lock', () =>
    withCluster(async (cluster) => {
      await cluster.join(options);
      await appendEvents(cluster, 45);
      await waitForAcknowledgements(cluster, 45n);
      const report = await trim(cluster, { fence: { key: 'lock/trim', createRevision: 7n } });
      assert.equal(report.floor, 0n);
      assert.equal(report.removed, 0);
      assert.equal(countQuorumEvents(cluster), 45);
    }));

  it('removes the bodies of trimmed events, and unreferenced bodies', () =>
    withCluster(async (cluster) => {
      const { log } = await cluster.join(options);
      const { store } = cluster.quorum;
      const countBlobs = (): number => store.range({ key: 'blob/', end: 'blob0' }).values.length;
      const payload = Buffer.alloc(600 * 1024, 0x61);
      await log.append([draft('large/1', { payload })], { expect: 'any' });
      assert.equal(countBlobs(), 2);
      const orphan = { type: 'put' as const, key: `blob/${'0'.repeat(64)}/0`, value: Buffer.from('x') };
      await cluster.quorum.client().txn({ compare: [], success: [orphan] });
      await appendEvents(cluster, 44);
      const kept = await log.append([draft('large/2', { payload })], { expect: 'any' });
      await waitForAcknowledgements(cluster, kept.last);
      await trim(cluster);
      assert.equal(countBlobs(), 2);
      const newGateway = await cluster.join(options);
      await eventually(
        'the new gateway has all events',
        () => newGateway.log.status().localHead === kept.last,
      );
      const [large] = await collect(newGateway.log.readStream('large/1'));
      assert.ok(Buffer.from(large!.payload).equals(payload));
    }));
});

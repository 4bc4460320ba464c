/**
 * The replicated log on real etcd members: the log's contract, and its behaviour while members die.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { AppendResult, NewEvent } from '#consensus/event-log.ts';
import { LogError } from '#consensus/event-log.ts';
import { EtcdMembers } from '#test/support/consensus/etcd/etcd-members.ts';
import { eventLogContract } from '#test/support/consensus/event-log-contract.ts';
import {
  eventually,
  ScratchCluster,
  type ScratchGateway,
} from '#test/support/consensus/replicated/scratch-cluster.ts';
import { collect, draft } from '#test/support/consensus/scratch-log.ts';

const NORMAL_TIMING = { timing: { pollMs: 200, ackMs: 200 } }; // Uses the normal timeouts, to allow for two busy cores and fsyncs.

eventLogContract('ReplicatedEventLog on etcd', async () => {
  const etcd = await EtcdMembers.start({ count: 1 });
  const cluster = await ScratchCluster.form(() => etcd.quorum());
  const gateway = await cluster.join(NORMAL_TIMING);
  return {
    log: gateway.log,
    keys: cluster.keys,
    reopen: () => cluster.reopen(gateway, NORMAL_TIMING),
    async dispose() {
      await cluster.dispose();
      await etcd.remove();
    },
  };
});

describe('three gateways on three members', () => {
  let etcd: EtcdMembers;
  let cluster: ScratchCluster;
  before(async () => {
    etcd = await EtcdMembers.start({ count: 3 });
    let first = 0;
    cluster = await ScratchCluster.form(() => etcd.quorum({ first: first++ % 3 }));
    for (let i = 0; i < 3; i++) await cluster.join(NORMAL_TIMING);
  });
  after(async () => {
    await cluster.dispose();
    await etcd.remove();
  });

  it('does not lose, duplicate or reorder events while leaders die', async () => {
    const acknowledged: { batch: NewEvent[]; appended: AppendResult }[] = [];
    let stopped = false;
    const writers = cluster.gateways.flatMap((gateway, i) =>
      Array.from({ length: 4 }, async (_, j) => {
        for (let n = 0; !stopped; n++) {
          const batch = [draft(`writer/${i}-${j}`)];
          acknowledged.push({ batch, appended: await appendWithRetry(gateway, batch, n) });
        }
      }),
    );
    for (let kill = 0; kill < 3; kill++) {
      const countBefore = acknowledged.length;
      await eventually('the writers make progress', () => acknowledged.length > countBefore + 50);
      const leader = await etcd.leader();
      await etcd.kill(leader);
      await eventually(
        'the writers make progress without the leader',
        () => acknowledged.length > countBefore + 100,
      );
      await etcd.restart(leader);
    }
    stopped = true;
    await Promise.all(writers);
    const head = (await cluster.gateways[0]!.log.head('quorum')).position;
    const [longest, ...others] = await Promise.all(
      cluster.gateways.map(async ({ log }) => {
        await eventually('the gateway has all events', () => log.status().localHead === head);
        return collect(log.read(1n));
      }),
    );
    for (const other of others) assert.deepEqual(other, longest);
    const positions = new Map(longest!.map(({ id, position }) => [id, position]));
    assert.equal(positions.size, longest!.length);
    assert.equal(longest!.length, acknowledged.length);
    for (const { batch, appended } of acknowledged) assert.equal(positions.get(batch[0]!.id), appended.first);
  });
});

/** Retries with the same IDs until the outcome is known. */
async function appendWithRetry(
  { log }: ScratchGateway,
  batch: NewEvent[],
  version: number,
): Promise<AppendResult> {
  for (;;) {
    try {
      return await log.append(batch, { expect: { stream: batch[0]!.stream, version } });
    } catch (error) {
      const isRetryable =
        error instanceof LogError && (error.code === 'unresolved' || error.code === 'no-quorum');
      if (!isRetryable) throw error;
    }
  }
}

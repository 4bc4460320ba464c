/** A requested replacement proceeds automatically. Uses the real log, with simulated member status. */
import assert from 'node:assert/strict';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { CLUSTER_STREAM } from '#domain/cluster/cluster.ts';
import type { Departure } from '#domain/cluster/departure.ts';
import { REPLACEMENT_STREAM, replacementDecider } from '#domain/cluster/replacement.ts';
import type { ObservedCluster, ObservedMember } from '#node/cluster/membership/member/observed-cluster.ts';
import { ReplacementJob } from '#node/cluster/membership/member/replacement-job.ts';
import { createProcessLog } from '#node/platform/runtime/log.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { REASON, type RecordedCluster, recordedCluster } from './recorded-cluster.ts';

let cluster: RecordedCluster;
let nowMs: number;
let departure: Departure | null;
let observed: ObservedCluster;

const member = (node: string, overrides: Partial<ObservedMember> = {}): ObservedMember => ({
  node,
  name: node,
  role: 'gateway',
  alive: true,
  behind: 0,
  engine: null,
  ...overrides,
});
const founder = member('a', { role: 'voter' });

beforeEach(async () => {
  cluster = await recordedCluster('a', 'b', 'c');
  nowMs = 0;
  departure = null;
  locks.clear();
  const members = [founder, member('b'), member('c')];
  observed = { mode: 'client', members, writable: true, reason: '', settling: '' };
});
afterEach(() => cluster.close());

/** `b` is to be replaced, and `c` has joined to replace it. */
async function requestReplacement(withoutDrain = false): Promise<void> {
  const replacement = {
    node: 'b',
    name: 'b',
    role: 'gateway',
    voters: 1,
    known: ['a', 'b'],
    withoutDrain,
  } as const;
  const meta = { requestId: `replace-${withoutDrain}`, actor: 'operator/ada', reason: REASON, atMs: 2 };
  const command = { type: 'BeginReplacement', ...replacement, at: 2 } as const;
  await execute(cluster.ledger, replacementDecider, REPLACEMENT_STREAM, command, meta);
}

/** Locks that a gateway holds, by job. */
const locks = new Map<string, string>();
const createJob = (node = 'a', observe = async () => observed): ReplacementJob =>
  new ReplacementJob({
    node,
    ledger: cluster.ledger,
    log: createProcessLog('test'),
    nowMs: () => nowMs,
    gateways: {
      get departure() {
        return departure;
      },
    },
    observeCluster: observe,
    async isLeader(job) {
      if (!locks.has(job)) locks.set(job, node);
      return locks.get(job) === node;
    },
  });

const clusterEventKinds = (): Promise<string[]> => cluster.kinds(CLUSTER_STREAM);

describe('a replacement', () => {
  it('asks the old gateway to leave once the new one has caught up; one gateway does this, and not the old one', async () => {
    await requestReplacement();
    observed = { ...observed, members: [founder, member('b'), member('c', { behind: 5000 })] };
    await createJob().poll();
    observed = { ...observed, members: [founder, member('b'), member('c')] };
    locks.set('replacement/b', 'c');
    await createJob('a').poll();
    locks.clear();
    await createJob('b').poll();
    assert.deepEqual(await clusterEventKinds(), []);
    await createJob().poll();
    assert.deepEqual(await clusterEventKinds(), ['DepartureBegun']);
    assert.equal((await cluster.ledger.readStream(CLUSTER_STREAM)).at(-1)?.reason, REASON);
  });

  it('does not remove a gateway whose departure is running or has failed, unless the operator skips the drain', async () => {
    await requestReplacement();
    for (const givenUp of ['', 'no progress for a minute']) {
      departure = { node: 'b', aim: 'out', toPair: false, at: 3, givenUp };
      await createJob().poll();
    }
    assert.deepEqual(await clusterEventKinds(), []);
    await requestReplacement(true);
    await createJob().poll();
    assert.deepEqual(await clusterEventKinds(), ['GatewayRemoved']);
  });

  it('asks a gateway that was already drained to leave', async () => {
    await requestReplacement();
    departure = { node: 'b', aim: 'empty', toPair: false, at: 1, givenUp: '' };
    await createJob().poll();
    assert.deepEqual(await clusterEventKinds(), ['DepartureBegun']);
  });

  it('does nothing more if it was cancelled while the members were being checked', async () => {
    await requestReplacement();

    const cancelledMeanwhile = createJob('a', async () => {
      const meta = { requestId: 'end', actor: 'operator/ada', reason: REASON, atMs: 3 };
      const end = { type: 'EndReplacement', node: null, at: 3 } as const;
      await execute(cluster.ledger, replacementDecider, REPLACEMENT_STREAM, end, meta);
      return observed;
    });
    await cancelledMeanwhile.poll();
    assert.deepEqual(await clusterEventKinds(), []);
  });

  it('proceeds if the gateway that ran the last replacement is the next to be replaced', async () => {
    locks.set('replacement/c', 'b'); // It has replaced `c`, and keeps that lock for as long as it runs.
    await requestReplacement();
    await createJob('b').poll();
    await createJob('a').poll();
    assert.deepEqual(await clusterEventKinds(), ['DepartureBegun']);
  });

  it('removes an unresponsive gateway only after a minute, because one that is restarting has messages to hand over', async () => {
    await requestReplacement();
    observed = { ...observed, members: [founder, member('b', { alive: false }), member('c')] };
    const job = createJob();
    await job.poll();
    nowMs = 60_000;
    await job.poll();
    assert.deepEqual(await clusterEventKinds(), []);
    nowMs = 60_001;
    await job.poll();
    assert.deepEqual(await clusterEventKinds(), ['GatewayRemoved']);
  });

  it('ends when there are as many voters as before', async () => {
    await requestReplacement();
    observed = {
      ...observed,
      members: [founder, member('c')],
      settling: 'a new voter is copying the etcd data',
    };
    await createJob().poll();
    assert.deepEqual(await cluster.kinds(REPLACEMENT_STREAM), ['ReplacementBegun']);
    observed = { ...observed, settling: '' };
    await createJob().poll();
    await createJob().poll();
    assert.deepEqual(await cluster.kinds(REPLACEMENT_STREAM), ['ReplacementBegun', 'ReplacementEnded']);
  });
});

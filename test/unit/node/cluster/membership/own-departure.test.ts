/** A gateway that is asked to leave carries out its own departure. Uses the real log, with simulated messages and clock. */

import assert from 'node:assert/strict';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { CLUSTER_STREAM } from '#domain/cluster/cluster.ts';
import type { Departure, DepartureGoal } from '#domain/cluster/departure.ts';
import type { HandoverState } from '#node/cluster/membership/member/history-handover.ts';
import { OwnDeparture } from '#node/cluster/membership/member/own-departure.ts';
import type { DrainState } from '#node/cluster/shadow/protocol/drain-protocol.ts';
import { createProcessLog } from '#node/platform/runtime/log.ts';
import { REASON, type RecordedCluster, recordedCluster } from './recorded-cluster.ts';

const MINUTE_MS = 60_000;
const DRAINED: DrainState = {
  draining: true,
  left: 0,
  inLine: 0,
  queued: 0,
  held: 0,
  handedOver: 0,
  waitsFor: '',
};

let cluster: RecordedCluster;
let drainState: DrainState | null;
let history: HandoverState | null;
let nowMs: number;

beforeEach(async () => {
  cluster = await recordedCluster('a', 'b');
  drainState = DRAINED;
  history = { isDone: true, progress: 0 };
  nowMs = 0;
});
afterEach(() => cluster.close());

async function beginDeparture(aim: DepartureGoal): Promise<Departure> {
  const { departure } = await cluster.change({
    type: 'BeginDeparture',
    node: 'b',
    aim,
    toPair: false,
    at: 2,
  });
  return departure!;
}

const createJob = (): OwnDeparture =>
  new OwnDeparture({
    node: 'b',
    ledger: cluster.ledger,
    log: createProcessLog('test'),
    getDrainState: async () => drainState,
    getHistoryHandover: async () => history,
    nowMs: () => nowMs,
  });

const eventKinds = (): Promise<string[]> => cluster.kinds(CLUSTER_STREAM);

describe('a gateway that is asked to leave', () => {
  it("removes itself once, with the operator's reason, when it has no messages left", async () => {
    const departure = await beginDeparture('out');
    const job = createJob();
    drainState = { ...DRAINED, left: 2, queued: 2 };
    await job.poll(departure);
    assert.deepEqual(await eventKinds(), ['DepartureBegun']);
    drainState = DRAINED;
    await job.poll(departure);
    await job.poll(departure); // It has not seen its own event yet.
    assert.deepEqual(await eventKinds(), ['DepartureBegun', 'GatewayRemoved']);
    assert.equal((await cluster.ledger.readStream(CLUSTER_STREAM)).at(-1)?.reason, REASON);
  });

  it('does not leave until its messages are known and it has begun to hand them over', async () => {
    const departure = await beginDeparture('out');
    for (const notYetDraining of [null, { ...DRAINED, draining: false }]) {
      drainState = notYetDraining;
      nowMs += 10 * MINUTE_MS;
      await createJob().poll(departure);
    }
    assert.deepEqual(await eventKinds(), ['DepartureBegun']);
  });

  it('gives up after a minute without progress, and reports why', async () => {
    const departure = await beginDeparture('out');
    const job = createJob();
    for (const left of [3, 2, 1]) {
      drainState = { ...DRAINED, left, held: left, waitsFor: 'no other gateway can accept 1 messages' };
      await job.poll(departure);
      nowMs += MINUTE_MS;
    }
    assert.deepEqual(await eventKinds(), ['DepartureBegun']);
    nowMs += 1;
    await job.poll(departure);
    assert.deepEqual(await eventKinds(), ['DepartureBegun', 'DepartureGivenUp']);
    const { departure: aborted } = await cluster.change({ type: 'CancelDeparture', node: 'a', at: 3 });
    assert.match(aborted!.givenUp, /^1 messages are left .*no other gateway can accept 1 messages/);
    drainState = DRAINED;
    await job.poll(aborted);
    assert.equal((await eventKinds()).length, 2);
  });

  it('continues while its message count grows through a takeover from a dead gateway', async () => {
    const departure = await beginDeparture('out');
    const job = createJob();
    for (const left of [5, 4000, 3000, 2000, 1000]) {
      drainState = { ...DRAINED, left, queued: left };
      await job.poll(departure);
      nowMs += MINUTE_MS;
    }
    assert.deepEqual(await eventKinds(), ['DepartureBegun']);
  });

  it('waits for as long as the others are copying its history', async () => {
    const departure = await beginDeparture('out');
    const job = createJob();
    for (const progress of [1, 2, 3]) {
      history = { isDone: false, progress };
      await job.poll(departure);
      nowMs += 2 * MINUTE_MS;
    }
    assert.deepEqual(await eventKinds(), ['DepartureBegun']);
    history = { isDone: true, progress: 3 };
    await job.poll(departure);
    assert.deepEqual(await eventKinds(), ['DepartureBegun', 'GatewayRemoved']);
  });

  it('gives up if it cannot confirm that the others have its history', async () => {
    const departure = await beginDeparture('out');
    const job = createJob();
    history = null;
    await job.poll(departure);
    nowMs += MINUTE_MS + 1;
    await job.poll(departure);
    assert.deepEqual(await eventKinds(), ['DepartureBegun', 'DepartureGivenUp']);
  });

  it('stays a member, without messages, if it was only drained', async () => {
    const departure = await beginDeparture('empty');
    const job = createJob();
    await job.poll(departure);
    nowMs += 10 * MINUTE_MS;
    drainState = { ...DRAINED, left: 1, held: 1 }; // Messages taken over from a dead gateway.
    await job.poll(departure);
    assert.deepEqual(await eventKinds(), ['DepartureBegun']);
  });
});

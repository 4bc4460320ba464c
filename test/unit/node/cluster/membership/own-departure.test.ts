/** A gateway that was told to leave brings it about by itself, over the real log; its mails and the clock are played. */
import assert from 'node:assert/strict';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { CLUSTER_STREAM } from '#domain/cluster/cluster.ts';
import type { Departure, DepartureAim } from '#domain/cluster/departure.ts';
import { OwnDeparture } from '#node/cluster/membership/member/own-departure.ts';
import type { DrainState } from '#node/cluster/shadow/drain-protocol.ts';
import { processLog } from '#node/platform/runtime/log.ts';
import { type RecordedCluster, recordedCluster, WHY } from './recorded-cluster.ts';

const MINUTE_MS = 60_000;
const EMPTY: DrainState = {
  ...{ draining: true, left: 0, inLine: 0, queued: 0, held: 0, handedOver: 0, waitsFor: '' },
};

let cluster: RecordedCluster;
let mails: DrainState | null;
let nowMs: number;

beforeEach(async () => {
  cluster = await recordedCluster('a', 'b');
  [mails, nowMs] = [EMPTY, 0];
});
afterEach(() => cluster.close());

async function told(aim: DepartureAim): Promise<Departure> {
  const { departure } = await cluster.change({
    type: 'BeginDeparture',
    node: 'b',
    aim,
    toPair: false,
    at: 2,
  });
  return departure!;
}

const chore = (): OwnDeparture =>
  new OwnDeparture({
    ...{
      node: 'b',
      ledger: cluster.ledger,
      log: processLog('test'),
      drained: async () => mails,
      nowMs: () => nowMs,
    },
  });

const kinds = (): Promise<string[]> => cluster.kinds(CLUSTER_STREAM);

describe('a gateway that was told to leave', () => {
  it('takes itself out once, when it has nothing left, for the reason that the operator gave', async () => {
    const departure = await told('out');
    const gateway = chore();
    mails = { ...EMPTY, left: 2, queued: 2 };
    await gateway.poll(departure);
    assert.deepEqual(await kinds(), ['DepartureBegun']);
    mails = EMPTY;
    await gateway.poll(departure);
    await gateway.poll(departure); // It has not seen its own event yet.
    assert.deepEqual(await kinds(), ['DepartureBegun', 'GatewayRemoved']);
    assert.equal((await cluster.ledger.readStream(CLUSTER_STREAM)).at(-1)?.reason, WHY);
  });

  it('does not go while its mails are not known, or it has not begun to give them away', async () => {
    const departure = await told('out');
    for (const unknown of [null, { ...EMPTY, draining: false }]) {
      mails = unknown;
      nowMs += 10 * MINUTE_MS;
      await chore().poll(departure);
    }
    assert.deepEqual(await kinds(), ['DepartureBegun']);
  });

  it('gives up when nothing has moved for a minute, and says why', async () => {
    const departure = await told('out');
    const gateway = chore();
    for (const left of [3, 2, 1]) {
      mails = { ...EMPTY, left, held: left, waitsFor: 'no other gateway takes 1 mails' };
      await gateway.poll(departure);
      nowMs += MINUTE_MS;
    }
    assert.deepEqual(await kinds(), ['DepartureBegun']);
    nowMs += 1;
    await gateway.poll(departure);
    assert.deepEqual(await kinds(), ['DepartureBegun', 'DepartureGivenUp']);
    const { departure: after } = await cluster.change({ type: 'CallOffDeparture', node: 'a', at: 3 });
    assert.match(after!.givenUp, /^1 mails are left .*no other gateway takes 1 mails/);
    mails = EMPTY;
    await gateway.poll(after);
    assert.equal((await kinds()).length, 2);
  });

  it('goes on while its mails become more, too: those of a gateway that has died', async () => {
    const departure = await told('out');
    const gateway = chore();
    for (const left of [5, 4000, 3000, 2000, 1000]) {
      mails = { ...EMPTY, left, queued: left };
      await gateway.poll(departure);
      nowMs += MINUTE_MS;
    }
    assert.deepEqual(await kinds(), ['DepartureBegun']);
  });

  it('stays without mails when it was only to be emptied', async () => {
    const departure = await told('empty');
    const gateway = chore();
    await gateway.poll(departure);
    nowMs += 10 * MINUTE_MS;
    mails = { ...EMPTY, left: 1, held: 1 }; // Of a gateway that has died.
    await gateway.poll(departure);
    assert.deepEqual(await kinds(), ['DepartureBegun']);
  });
});

/** When a gateway hands over its messages and when it accepts mail again, depending on the log and the majority. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Departure } from '#domain/cluster/departure.ts';
import { DrainTrigger } from '#node/cluster/shadow/owner/drain-trigger.ts';
import type { ClusterMember } from '#node/storage/ledger/cluster-port.ts';

const departure: Departure = { node: 'a', aim: 'out', toPair: false, at: 1, givenUp: '' };
const members = ['a', 'b'].map(
  (node): ClusterMember => ({
    node,
    name: node,
    role: 'voter',
    site: '',
    peerAddress: '',
    alive: true,
    spoolEpoch: 1,
    spoolOwner: node,
    ackedPosition: null,
    twinHosts: [],
    version: '',
    maxLogFormat: 1,
  }),
);
const leavingView = { self: 'a', members, quorum: true, departure };

function createGateway() {
  const state = { isDraining: false, nowMs: 0 };
  const begin = (): void => void Object.assign(state, { isDraining: true });
  const end = (): void => void Object.assign(state, { isDraining: false });
  const trigger = new DrainTrigger({ begin, end }, () => state.nowMs);
  return { state, trigger };
}

describe('a gateway', () => {
  it('accepts no mail while the log says that it is leaving', () => {
    const { state, trigger } = createGateway();
    trigger.update(leavingView);
    assert.equal(state.isDraining, true);
    trigger.update({ ...leavingView, departure: { ...departure, givenUp: 'no progress' } });
    assert.equal(state.isDraining, false);
    trigger.update({ ...leavingView, departure: { ...departure, node: 'b' } });
    assert.equal(state.isDraining, false);
  });

  it('accepts mail again after a minute without a majority, because no one could cancel the departure', () => {
    const { state, trigger } = createGateway();
    trigger.update(leavingView);
    trigger.update({ ...leavingView, quorum: false });
    state.nowMs = 60_000;
    trigger.update({ ...leavingView, quorum: false });
    assert.equal(state.isDraining, true);
    state.nowMs = 60_001;
    trigger.update({ ...leavingView, quorum: false });
    assert.equal(state.isDraining, false);
    trigger.update(leavingView);
    assert.equal(state.isDraining, true);
  });

  it('accepts no mail once it is no longer a member', () => {
    const { state, trigger } = createGateway();
    trigger.update(leavingView);
    trigger.update({ ...leavingView, members: members.slice(1), quorum: false, departure: null });
    assert.equal(state.isDraining, true);
  });
});

/** Which gateways are asked to hold a copy, and in which order. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Departure } from '#domain/cluster/departure.ts';
import { rankHolders } from '#node/cluster/shadow/protocol/holder-choice.ts';
import type { ClusterMember, ClusterView } from '#node/storage/ledger/cluster-port.ts';

const member = (node: string, site: string): ClusterMember => ({
  node,
  name: node,
  role: 'voter',
  site,
  peerAddress: '',
  alive: true,
  spoolEpoch: 1,
  spoolOwner: node,
  ackedPosition: null,
  twinHosts: [],
  version: '',
  maxLogFormat: 1,
});
const view: ClusterView = {
  mode: 'voter',
  clusterId: 'c',
  generation: 1,
  self: 'a',
  quorum: true,
  reason: '',
  formerMembers: [],
  members: [member('a', 'north'), member('b', 'north'), member('c', 'south')],
  departure: null,
  spoolEpoch: 1,
  leaseUntilNs: null,
};
const departure: Departure = { node: 'c', aim: 'out', toPair: false, at: 1, givenUp: '' };
const hasNeverFailed = (): boolean => false;

describe('a copy', () => {
  it('goes to another site first, and to a recently failed gateway only as a last resort', () => {
    assert.deepEqual(rankHolders(view, hasNeverFailed), ['c', 'b']);
    assert.deepEqual(
      rankHolders(view, (node) => node === 'c'),
      ['b', 'c'],
    );
  });

  it('does not go to a departing gateway while there is another', () => {
    assert.deepEqual(rankHolders({ ...view, departure }, hasNeverFailed), ['b', 'c']);
    const aborted = { ...departure, givenUp: 'no progress' };
    assert.deepEqual(rankHolders({ ...view, departure: aborted }, hasNeverFailed), ['c', 'b']);
  });
});

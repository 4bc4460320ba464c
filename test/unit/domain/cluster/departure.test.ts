/** The specification of a gateway that is asked to hand over its messages. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { clusterDecider } from '#domain/cluster/cluster.ts';
import type { ClusterCommand, ClusterEvent, MemberDetails } from '#domain/cluster/cluster-messages.ts';
import type { DepartureGoal } from '#domain/cluster/departure.ts';
import type { GatewayRole } from '#domain/cluster/gateway-role.ts';
import { specification } from '../specification.ts';

const { given } = specification(clusterDecider);
const ca = { series: 1, certificate: 'Z3c' };
const cas = { gateway: ca, peer: ca, client: ca };
const REASON = 'no other gateway takes 3 mails';

const nodeId = (name: string): string => `${name}-00000001`;
function admittedEvent(name: string, role: GatewayRole): ClusterEvent {
  const etcd = { etcdClient: `https://${name}:2379`, etcdPeer: `https://${name}:2380` };
  const details: MemberDetails = {
    node: nodeId(name),
    name,
    publicKey: name,
    nodeKey: name,
    site: '',
    peerAddress: `${name}:2528`,
    ...etcd,
  };
  return role === 'witness'
    ? { type: 'WitnessAdmitted', ...details, at: 1 }
    : { type: 'GatewayAdmitted', ...details, role, at: 1 };
}
const formed: ClusterEvent = {
  type: 'ClusterFormed',
  clusterId: 'id',
  generation: 1,
  founder: nodeId('a'),
  authorities: cas,
  at: 1,
};
const threeVoters = [
  formed,
  admittedEvent('a', 'voter'),
  admittedEvent('b', 'voter'),
  admittedEvent('c', 'voter'),
];
const fourGateways = [...threeVoters, admittedEvent('d', 'gateway')];

const begin = (name: string, goal: DepartureGoal = 'out', toPair = false, at = 2): ClusterCommand => {
  return { type: 'BeginDeparture', node: nodeId(name), aim: goal, toPair, at };
};
const begunEvent = (name: string, goal: DepartureGoal = 'out', toPair = false, at = 2): ClusterEvent => {
  return { type: 'DepartureBegun', node: nodeId(name), aim: goal, toPair, at };
};
const complete = (name: string, startedAt = 2): ClusterCommand => {
  return { type: 'CompleteDeparture', node: nodeId(name), startedAt, at: 3 };
};
const abort = (name: string, startedAt = 2): ClusterCommand => {
  return { type: 'AbortDeparture', node: nodeId(name), startedAt, reason: REASON, at: 3 };
};
const cancel = (name: string): ClusterCommand => {
  return { type: 'CancelDeparture', node: nodeId(name), at: 3 };
};
const aborted: ClusterEvent = { type: 'DepartureGivenUp', node: nodeId('c'), why: REASON, at: 3 };
const cancelled: ClusterEvent = { type: 'DepartureCalledOff', node: nodeId('c'), at: 3 };
const removed: ClusterEvent = { type: 'GatewayRemoved', node: nodeId('c'), at: 3 };
const promoted: ClusterEvent = { type: 'GatewayRoleChanged', node: nodeId('d'), role: 'voter', at: 3 };

const departureAfter = (...events: ClusterEvent[]) => {
  const state = given(...events).state();
  assert.ok(state.status === 'formed');
  return state.departure;
};

describe('a departing gateway', () => {
  it('is asked to leave once, and is removed when it has no messages left', () => {
    given(...fourGateways)
      .when(begin('c'))
      .records(begunEvent('c'));
    given(...fourGateways, begunEvent('c'))
      .when(begin('c', 'out', false, 9))
      .recordsNothing();
    given(...fourGateways, begunEvent('c'))
      .when(complete('c'))
      .records(promoted, removed);
    assert.equal(departureAfter(...fourGateways, begunEvent('c'), promoted, removed), null);
  });

  it('is not asked to leave if its removal would ultimately be rejected', () => {
    given(...threeVoters)
      .when(begin('c'))
      .refuses('three-to-two');
    given(...threeVoters)
      .when(begin('c', 'out', true))
      .records(begunEvent('c', 'out', true));
    given(formed, admittedEvent('a', 'voter')).when(begin('a')).refuses('last-gateway');
    given(...fourGateways)
      .when(begin('x'))
      .refuses('unknown-member');
    given(...threeVoters, admittedEvent('w', 'witness'))
      .when(begin('w'))
      .refuses('has-no-mail');
  });

  it('stays if the departure is cancelled, and ignores late commands about that departure', () => {
    given(...fourGateways, begunEvent('c'))
      .when(cancel('c'))
      .records(cancelled);
    for (const staleCommand of [complete('c'), abort('c'), cancel('c')]) {
      given(...fourGateways, begunEvent('c'), cancelled)
        .when(staleCommand)
        .recordsNothing();
    }
    const restarted = [...fourGateways, begunEvent('c'), cancelled, begunEvent('c', 'out', false, 7)];
    for (const staleCommand of [complete('c'), abort('c')]) {
      given(...restarted)
        .when(staleCommand)
        .recordsNothing();
    }
  });

  it('stays if it cannot hand over its messages, and the reason is kept until the next attempt', () => {
    given(...fourGateways, begunEvent('c'))
      .when(abort('c'))
      .records(aborted);
    assert.equal(departureAfter(...fourGateways, begunEvent('c'), aborted)?.givenUp, REASON);
    given(...fourGateways, begunEvent('c'), aborted)
      .when(complete('c'))
      .recordsNothing();
    given(...fourGateways, begunEvent('c'), aborted)
      .when(begin('c', 'out', false, 7))
      .records(begunEvent('c', 'out', false, 7));
    assert.equal(
      departureAfter(...fourGateways, begunEvent('c'), aborted, begunEvent('c', 'out', false, 7))?.givenUp,
      '',
    );
  });

  it('blocks a second departure until its own has ended', () => {
    given(...fourGateways, begunEvent('c'))
      .when(begin('d'))
      .refuses('another-departure');
    given(...fourGateways, begunEvent('c'), aborted)
      .when(begin('d'))
      .records(begunEvent('d'));
  });

  it('is no longer departing once a new generation starts', () => {
    const started: ClusterEvent = {
      type: 'GenerationStarted',
      generation: 2,
      from: '9',
      dead: [nodeId('a')],
      authorities: cas,
      at: 4,
    };
    assert.equal(departureAfter(...fourGateways, begunEvent('c'), started), null);
  });
});

describe('a draining gateway', () => {
  it('stays a member, and can be asked to leave afterwards', () => {
    given(...threeVoters)
      .when(begin('c', 'empty'))
      .records(begunEvent('c', 'empty'));
    given(...threeVoters, begunEvent('c', 'empty'))
      .when(complete('c'))
      .recordsNothing();
    given(...fourGateways, begunEvent('c', 'empty'))
      .when(begin('c'))
      .records(begunEvent('c'));
    given(...fourGateways, begunEvent('c'))
      .when(begin('c', 'empty'))
      .recordsNothing();
  });

  it('is never the last one that accepts mail', () => {
    given(formed, admittedEvent('a', 'voter')).when(begin('a', 'empty')).refuses('last-gateway');
  });
});

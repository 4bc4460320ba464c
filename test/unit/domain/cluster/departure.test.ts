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
const authorities = { gateway: ca, peer: ca, client: ca };
const REASON = 'no other gateway takes 3 mails';

const getNode = (name: string): string => `${name}-00000001`;
function admittedEvent(name: string, role: GatewayRole): ClusterEvent {
  const etcd = { etcdClient: `https://${name}:2379`, etcdPeer: `https://${name}:2380` };
  const facts: MemberDetails = {
    node: getNode(name),
    name,
    publicKey: name,
    nodeKey: name,
    site: '',
    peerAddress: `${name}:2528`,
    ...etcd,
  };
  return role === 'witness'
    ? { type: 'WitnessAdmitted', ...facts, at: 1 }
    : { type: 'GatewayAdmitted', ...facts, role, at: 1 };
}
const formed: ClusterEvent = {
  type: 'ClusterFormed',
  clusterId: 'id',
  generation: 1,
  founder: getNode('a'),
  authorities,
  at: 1,
};
const three = [formed, admittedEvent('a', 'voter'), admittedEvent('b', 'voter'), admittedEvent('c', 'voter')];
const four = [...three, admittedEvent('d', 'gateway')];

const begin = (name: string, aim: DepartureGoal = 'out', toPair = false, at = 2): ClusterCommand => {
  return { type: 'BeginDeparture', node: getNode(name), aim, toPair, at };
};
const begunEvent = (name: string, aim: DepartureGoal = 'out', toPair = false, at = 2): ClusterEvent => {
  return { type: 'DepartureBegun', node: getNode(name), aim, toPair, at };
};
const complete = (name: string, startedAt = 2): ClusterCommand => {
  return { type: 'CompleteDeparture', node: getNode(name), startedAt, at: 3 };
};
const abort = (name: string, startedAt = 2): ClusterCommand => {
  return { type: 'AbortDeparture', node: getNode(name), startedAt, reason: REASON, at: 3 };
};
const cancel = (name: string): ClusterCommand => {
  return { type: 'CancelDeparture', node: getNode(name), at: 3 };
};
const givenUp: ClusterEvent = { type: 'DepartureGivenUp', node: getNode('c'), why: REASON, at: 3 };
const calledOff: ClusterEvent = { type: 'DepartureCalledOff', node: getNode('c'), at: 3 };
const removed: ClusterEvent = { type: 'GatewayRemoved', node: getNode('c'), at: 3 };
const promoted: ClusterEvent = { type: 'GatewayRoleChanged', node: getNode('d'), role: 'voter', at: 3 };

const departureAfter = (...events: ClusterEvent[]) => {
  const state = given(...events).state();
  assert.ok(state.status === 'formed');
  return state.departure;
};

describe('a departing gateway', () => {
  it('is asked to leave once, and is removed when it has no messages left', () => {
    given(...four)
      .when(begin('c'))
      .records(begunEvent('c'));
    given(...four, begunEvent('c'))
      .when(begin('c', 'out', false, 9))
      .records();
    given(...four, begunEvent('c'))
      .when(complete('c'))
      .records(promoted, removed);
    assert.equal(departureAfter(...four, begunEvent('c'), promoted, removed), null);
  });

  it('is not asked to leave if its removal would ultimately be rejected', () => {
    given(...three)
      .when(begin('c'))
      .refuses('three-to-two');
    given(...three)
      .when(begin('c', 'out', true))
      .records(begunEvent('c', 'out', true));
    given(formed, admittedEvent('a', 'voter')).when(begin('a')).refuses('last-gateway');
    given(...four)
      .when(begin('x'))
      .refuses('unknown-member');
    given(...three, admittedEvent('w', 'witness'))
      .when(begin('w'))
      .refuses('has-no-mail');
  });

  it('stays if the departure is cancelled, whatever else is in progress', () => {
    given(...four, begunEvent('c'))
      .when(cancel('c'))
      .records(calledOff);
    for (const late of [complete('c'), abort('c'), cancel('c')]) {
      given(...four, begunEvent('c'), calledOff)
        .when(late)
        .records();
    }
    const again = [...four, begunEvent('c'), calledOff, begunEvent('c', 'out', false, 7)];
    for (const late of [complete('c'), abort('c')]) {
      given(...again)
        .when(late)
        .records();
    }
  });

  it('accepts mail again if it cannot hand over its messages, and the reason is kept until the next attempt', () => {
    given(...four, begunEvent('c'))
      .when(abort('c'))
      .records(givenUp);
    assert.equal(departureAfter(...four, begunEvent('c'), givenUp)?.givenUp, REASON);
    given(...four, begunEvent('c'), givenUp)
      .when(complete('c'))
      .records();
    given(...four, begunEvent('c'), givenUp)
      .when(begin('c', 'out', false, 7))
      .records(begunEvent('c', 'out', false, 7));
    assert.equal(
      departureAfter(...four, begunEvent('c'), givenUp, begunEvent('c', 'out', false, 7))?.givenUp,
      '',
    );
  });

  it('is the only one at a time, because the others take its messages', () => {
    given(...four, begunEvent('c'))
      .when(begin('d'))
      .refuses('another-departure');
    given(...four, begunEvent('c'), givenUp)
      .when(begin('d'))
      .records(begunEvent('d'));
  });

  it('is needed again when a new generation starts', () => {
    const started: ClusterEvent = {
      type: 'GenerationStarted',
      generation: 2,
      from: '9',
      dead: [getNode('a')],
      authorities,
      at: 4,
    };
    assert.equal(departureAfter(...four, begunEvent('c'), started), null);
  });
});

describe('a draining gateway', () => {
  it('stays a member, and can be asked to leave afterwards', () => {
    given(...three)
      .when(begin('c', 'empty'))
      .records(begunEvent('c', 'empty'));
    given(...three, begunEvent('c', 'empty'))
      .when(complete('c'))
      .records();
    given(...four, begunEvent('c', 'empty'))
      .when(begin('c'))
      .records(begunEvent('c'));
    given(...four, begunEvent('c'))
      .when(begin('c', 'empty'))
      .records();
  });

  it('is never the last one that accepts mail', () => {
    given(formed, admittedEvent('a', 'voter')).when(begin('a', 'empty')).refuses('last-gateway');
  });
});

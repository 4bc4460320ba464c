/** The specification of renewing the cluster's own CAs after a gateway is removed. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  additionalTrustedCas,
  listTrustedCas,
  type NodeCas,
  nextCaKeyVersion,
  type RenewalStep,
  renewalForWitness,
} from '#domain/cluster/ca-renewal.ts';
import { type Cluster, clusterDecider } from '#domain/cluster/cluster.ts';
import type { ClusterCommand, ClusterEvent, MemberDetails } from '#domain/cluster/cluster-messages.ts';
import type { GatewayRole } from '#domain/cluster/gateway-role.ts';
import { specification } from '../specification.ts';

const { given } = specification(clusterDecider);

function buildCas(series: number): NodeCas {
  const buildCa = (name: string) => ({ series, certificate: `${name}${series}` });
  return { gateway: buildCa('gateway'), peer: buildCa('peer'), client: buildCa('client') };
}
const oldCas = buildCas(1);
const nextCas = buildCas(2);

function buildMember(name: string): MemberDetails {
  const node = `${name}-00000001`;
  const addresses = { site: '', peerAddress: `${name}:2528`, etcdClient: `https://${name}:2379` };
  return { node, name, publicKey: name, nodeKey: name, ...addresses, etcdPeer: `https://${name}:2380` };
}
const [a, b, c, d, w] = ['a', 'b', 'c', 'd', 'w'].map(buildMember) as [
  MemberDetails,
  MemberDetails,
  MemberDetails,
  MemberDetails,
  MemberDetails,
];
const admittedEvent = (member: MemberDetails, role: GatewayRole): ClusterEvent =>
  role === 'witness'
    ? { type: 'WitnessAdmitted', ...member, at: 1 }
    : { type: 'GatewayAdmitted', ...member, role, at: 1 };
const removedEvent = ({ node }: MemberDetails): ClusterEvent => ({ type: 'GatewayRemoved', node, at: 1 });
const formed: ClusterEvent = {
  type: 'ClusterFormed',
  clusterId: 'c',
  generation: 1,
  founder: a.node,
  authorities: oldCas,
  at: 1,
};
const announced: ClusterEvent = { type: 'NodeAuthoritiesAnnounced', authorities: nextCas, at: 1 };
const stepCompleted = ({ node }: MemberDetails, step: RenewalStep): ClusterEvent => {
  return { type: 'NodeAuthoritiesTaken', node, step, at: 1 };
};
const advancedEvent = (step: 'issue' | 'retire' | 'done'): ClusterEvent => {
  return { type: 'NodeAuthoritiesAdvanced', step, at: 1 };
};
const announce = (removals: number): ClusterCommand => {
  return { type: 'AnnounceAuthorities', authorities: nextCas, removals, at: 1 };
};
const completeStep = ({ node }: MemberDetails, step: RenewalStep): ClusterCommand => {
  return { type: 'RecordAuthoritiesTaken', node, step, at: 1 };
};
const remove = ({ node }: MemberDetails): ClusterCommand => {
  return { type: 'RemoveMember', node, toPair: false, at: 1 };
};

const fourGateways = [
  formed,
  admittedEvent(a, 'voter'),
  admittedEvent(b, 'voter'),
  admittedEvent(c, 'voter'),
  admittedEvent(d, 'gateway'),
];
const afterRemoval = [...fourGateways, removedEvent(d)];
const trusting = [...afterRemoval, announced];
const issuing = [
  ...trusting,
  stepCompleted(a, 'trust'),
  stepCompleted(b, 'trust'),
  stepCompleted(c, 'trust'),
  advancedEvent('issue'),
];
const retiring = [
  ...issuing,
  stepCompleted(a, 'issue'),
  stepCompleted(b, 'issue'),
  stepCompleted(c, 'issue'),
  advancedEvent('retire'),
];
const renewed = [
  ...retiring,
  stepCompleted(a, 'retire'),
  stepCompleted(b, 'retire'),
  stepCompleted(c, 'retire'),
  advancedEvent('done'),
];

function clusterAfter(...events: readonly ClusterEvent[]): Extract<Cluster, { status: 'formed' }> {
  const cluster = events.reduce(clusterDecider.evolve, clusterDecider.initialState);
  assert.ok(cluster.status === 'formed');
  return cluster;
}

/** The series of the gateway CA that issues certificates, and the series that are trusted. */
function series(...events: readonly ClusterEvent[]): { issues: number; trusts: number[] } {
  const cluster = clusterAfter(...events);
  const trusted = listTrustedCas('gateway', cluster.authorities, additionalTrustedCas(cluster));
  return { issues: cluster.authorities.gateway.series, trusts: trusted.map((ca) => ca.series) };
}

describe('the CAs of a cluster', () => {
  it('are renewed after a gateway is removed, and only then', () => {
    given(...fourGateways)
      .when(announce(0))
      .recordsNothing();
    given(...afterRemoval)
      .when(announce(1))
      .records(announced);
    given(...trusting)
      .when(announce(1))
      .recordsNothing();
    given(...renewed)
      .when(announce(1))
      .recordsNothing();
  });

  it('do not accept keys that were generated before another removal', () => {
    given(...afterRemoval, removedEvent(c))
      .when(announce(1))
      .recordsNothing();
    assert.notEqual(nextCaKeyVersion(oldCas, 1), nextCaKeyVersion(oldCas, 2));
  });

  it('advance to the next step when every member has completed the previous one', () => {
    given(...trusting, stepCompleted(a, 'trust'))
      .when(completeStep(b, 'trust'))
      .records(stepCompleted(b, 'trust'));
    given(...trusting, stepCompleted(a, 'trust'), stepCompleted(b, 'trust'))
      .when(completeStep(c, 'trust'))
      .records(stepCompleted(c, 'trust'), advancedEvent('issue'));
    given(...retiring, stepCompleted(a, 'retire'), stepCompleted(c, 'retire'))
      .when(completeStep(b, 'retire'))
      .records(stepCompleted(b, 'retire'), advancedEvent('done'));
  });

  it('record each step once per member, and ignore non-members', () => {
    given(...trusting, stepCompleted(a, 'trust'))
      .when(completeStep(a, 'trust'))
      .recordsNothing();
    given(...issuing)
      .when(completeStep(a, 'trust'))
      .recordsNothing();
    given(...renewed)
      .when(completeStep(a, 'retire'))
      .recordsNothing();
    given(...trusting)
      .when(completeStep(d, 'trust'))
      .refuses('unknown-member');
  });

  it('are trusted before they issue certificates, and their predecessors stay trusted until all members have new ones', () => {
    assert.deepEqual(series(...afterRemoval), { issues: 1, trusts: [1] });
    assert.deepEqual(series(...trusting), { issues: 1, trusts: [1, 2] });
    assert.deepEqual(series(...issuing), { issues: 2, trusts: [1, 2] });
    assert.deepEqual(series(...retiring), { issues: 2, trusts: [2] });
    assert.deepEqual(series(...renewed), { issues: 2, trusts: [2] });
  });

  it('wait for a member that joins meanwhile, and stop waiting for one that is removed', () => {
    const joined = [
      ...trusting,
      admittedEvent(w, 'gateway'),
      stepCompleted(a, 'trust'),
      stepCompleted(b, 'trust'),
    ];
    given(...joined)
      .when(completeStep(c, 'trust'))
      .records(stepCompleted(c, 'trust'));
    given(...joined, stepCompleted(c, 'trust'))
      .when(remove(w))
      .records(advancedEvent('issue'), removedEvent(w)); // Its own removal comes last, because it may be the gateway that signs these events.
  });

  it('are renewed again if another gateway was removed meanwhile', () => {
    const secondRemoval = [...afterRemoval, admittedEvent(w, 'gateway'), announced, removedEvent(w)];
    assert.equal(clusterAfter(...secondRemoval).areCaKeysExposed, true);
    given(...secondRemoval)
      .when(announce(2))
      .recordsNothing(); // The renewals run in sequence.
    const ended = [...secondRemoval, ...renewed.slice(trusting.length)];
    given(...ended)
      .when(announce(2))
      .records(announced);
  });

  it("continue the gateway CA's renewal in a new generation, whose etcd has new CAs of its own", () => {
    const begun = { ...buildCas(7), gateway: oldCas.gateway };
    const generation = { generation: 2, from: '9', dead: [], authorities: begun, at: 1 };
    const { authorities, renewal } = clusterAfter(...issuing, stepCompleted(a, 'issue'), {
      type: 'GenerationStarted',
      ...generation,
    });
    assert.deepEqual(authorities, { ...begun, gateway: nextCas.gateway });
    assert.deepEqual(renewal, { step: 'issue', otherCas: { gateway: oldCas.gateway }, taken: [] });
  });
});

describe('a witness, which fetches its certificates manually', () => {
  const voting = [
    formed,
    admittedEvent(a, 'voter'),
    admittedEvent(b, 'voter'),
    admittedEvent(w, 'witness'),
    admittedEvent(d, 'gateway'),
  ];
  const begun = [...voting, removedEvent(d), announced];

  it('gets certificates from the next CAs as soon as all gateways trust them, and trusts both series', () => {
    assert.equal(renewalForWitness(clusterAfter(...begun, stepCompleted(a, 'trust'))), null);
    const renewal = renewalForWitness(
      clusterAfter(...begun, stepCompleted(a, 'trust'), stepCompleted(b, 'trust')),
    );
    assert.ok(renewal);
    assert.deepEqual(renewal.authorities, nextCas);
    assert.deepEqual(additionalTrustedCas(renewal), oldCas);
  });

  it('gets the current series when no renewal is in progress', () => {
    assert.deepEqual(renewalForWitness(clusterAfter(...voting))?.authorities, oldCas);
  });

  it('trusts only the next CAs once all gateways have retired the old ones', () => {
    const members = [a, b, w];
    const witnessRetiring = [
      ...begun,
      ...members.map((member) => stepCompleted(member, 'trust')),
      advancedEvent('issue'),
      ...members.map((member) => stepCompleted(member, 'issue')),
      advancedEvent('retire'),
    ];
    assert.equal(renewalForWitness(clusterAfter(...witnessRetiring)), null);
    const renewal = renewalForWitness(
      clusterAfter(...witnessRetiring, stepCompleted(a, 'retire'), stepCompleted(b, 'retire')),
    );
    assert.ok(renewal);
    assert.deepEqual(renewal.authorities, nextCas);
    assert.deepEqual(additionalTrustedCas(renewal), {});
  });
});

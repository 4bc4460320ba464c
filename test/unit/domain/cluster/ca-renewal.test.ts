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
const old = buildCas(1);
const next = buildCas(2);

function facts(name: string): MemberDetails {
  const node = `${name}-00000001`;
  const addresses = { site: '', peerAddress: `${name}:2528`, etcdClient: `https://${name}:2379` };
  return { node, name, publicKey: name, nodeKey: name, ...addresses, etcdPeer: `https://${name}:2380` };
}
const [a, b, c, d, w] = ['a', 'b', 'c', 'd', 'w'].map(facts) as [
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
  authorities: old,
  at: 1,
};
const announced: ClusterEvent = { type: 'NodeAuthoritiesAnnounced', authorities: next, at: 1 };
const takenEvent = ({ node }: MemberDetails, step: RenewalStep): ClusterEvent => {
  return { type: 'NodeAuthoritiesTaken', node, step, at: 1 };
};
const advancedEvent = (step: 'issue' | 'retire' | 'done'): ClusterEvent => {
  return { type: 'NodeAuthoritiesAdvanced', step, at: 1 };
};
const announce = (removals: number): ClusterCommand => {
  return { type: 'AnnounceAuthorities', authorities: next, removals, at: 1 };
};
const take = ({ node }: MemberDetails, step: RenewalStep): ClusterCommand => {
  return { type: 'RecordAuthoritiesTaken', node, step, at: 1 };
};
const remove = ({ node }: MemberDetails): ClusterCommand => {
  return { type: 'RemoveMember', node, toPair: false, at: 1 };
};

const four = [
  formed,
  admittedEvent(a, 'voter'),
  admittedEvent(b, 'voter'),
  admittedEvent(c, 'voter'),
  admittedEvent(d, 'gateway'),
];
const left = [...four, removedEvent(d)];
const trusting = [...left, announced];
const issuing = [
  ...trusting,
  takenEvent(a, 'trust'),
  takenEvent(b, 'trust'),
  takenEvent(c, 'trust'),
  advancedEvent('issue'),
];
const retiring = [
  ...issuing,
  takenEvent(a, 'issue'),
  takenEvent(b, 'issue'),
  takenEvent(c, 'issue'),
  advancedEvent('retire'),
];
const done = [
  ...retiring,
  takenEvent(a, 'retire'),
  takenEvent(b, 'retire'),
  takenEvent(c, 'retire'),
  advancedEvent('done'),
];

function state(...events: readonly ClusterEvent[]): Extract<Cluster, { status: 'formed' }> {
  const cluster = events.reduce(clusterDecider.evolve, clusterDecider.initialState);
  assert.ok(cluster.status === 'formed');
  return cluster;
}

/** The series of the gateway CA that issues certificates, and the series that are trusted. */
function series(...events: readonly ClusterEvent[]): { issues: number; trusts: number[] } {
  const cluster = state(...events);
  const trusted = listTrustedCas('gateway', cluster.authorities, additionalTrustedCas(cluster));
  return { issues: cluster.authorities.gateway.series, trusts: trusted.map((ca) => ca.series) };
}

describe('the CAs of a cluster', () => {
  it('are renewed after a gateway is removed, and only then', () => {
    given(...four)
      .when(announce(0))
      .records();
    given(...left)
      .when(announce(1))
      .records(announced);
    given(...trusting)
      .when(announce(1))
      .records();
    given(...done)
      .when(announce(1))
      .records();
  });

  it('do not accept keys that were generated before another removal', () => {
    given(...left, removedEvent(c))
      .when(announce(1))
      .records();
    assert.notEqual(nextCaKeyVersion(old, 1), nextCaKeyVersion(old, 2));
  });

  it('advance to the next step when every member has completed the previous one', () => {
    given(...trusting, takenEvent(a, 'trust'))
      .when(take(b, 'trust'))
      .records(takenEvent(b, 'trust'));
    given(...trusting, takenEvent(a, 'trust'), takenEvent(b, 'trust'))
      .when(take(c, 'trust'))
      .records(takenEvent(c, 'trust'), advancedEvent('issue'));
    given(...retiring, takenEvent(a, 'retire'), takenEvent(c, 'retire'))
      .when(take(b, 'retire'))
      .records(takenEvent(b, 'retire'), advancedEvent('done'));
  });

  it('record each step once per member, and ignore non-members', () => {
    given(...trusting, takenEvent(a, 'trust'))
      .when(take(a, 'trust'))
      .records();
    given(...issuing)
      .when(take(a, 'trust'))
      .records();
    given(...done)
      .when(take(a, 'retire'))
      .records();
    given(...trusting)
      .when(take(d, 'trust'))
      .refuses('unknown-member');
  });

  it('are trusted before their certificates are presented, and the old ones stay trusted until no one presents theirs', () => {
    assert.deepEqual(series(...left), { issues: 1, trusts: [1] });
    assert.deepEqual(series(...trusting), { issues: 1, trusts: [1, 2] });
    assert.deepEqual(series(...issuing), { issues: 2, trusts: [1, 2] });
    assert.deepEqual(series(...retiring), { issues: 2, trusts: [2] });
    assert.deepEqual(series(...done), { issues: 2, trusts: [2] });
  });

  it('wait for a member that joins meanwhile, and stop waiting for one that is removed', () => {
    const joined = [...trusting, admittedEvent(w, 'gateway'), takenEvent(a, 'trust'), takenEvent(b, 'trust')];
    given(...joined)
      .when(take(c, 'trust'))
      .records(takenEvent(c, 'trust'));
    given(...joined, takenEvent(c, 'trust'))
      .when(remove(w))
      .records(advancedEvent('issue'), removedEvent(w)); // Its own removal comes last, because it may be the gateway that signs these events.
  });

  it('are renewed again if another gateway was removed meanwhile', () => {
    const twice = [...left, admittedEvent(w, 'gateway'), announced, removedEvent(w)];
    assert.equal(state(...twice).areCaKeysExposed, true);
    given(...twice)
      .when(announce(2))
      .records(); // The renewals run in sequence.
    const ended = [...twice, ...done.slice(trusting.length)];
    given(...ended)
      .when(announce(2))
      .records(announced);
  });

  it("continue the gateway CA's renewal in a new generation, whose etcd has new CAs of its own", () => {
    const begun = { ...buildCas(7), gateway: old.gateway };
    const generation = { generation: 2, from: '9', dead: [], authorities: begun, at: 1 };
    const { authorities, renewal } = state(...issuing, takenEvent(a, 'issue'), {
      type: 'GenerationStarted',
      ...generation,
    });
    assert.deepEqual(authorities, { ...begun, gateway: next.gateway });
    assert.deepEqual(renewal, { step: 'issue', otherCas: { gateway: old.gateway }, taken: [] });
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
    assert.equal(renewalForWitness(state(...begun, takenEvent(a, 'trust'))), null);
    const given = renewalForWitness(state(...begun, takenEvent(a, 'trust'), takenEvent(b, 'trust')));
    assert.deepEqual(given?.authorities, next);
    assert.deepEqual(given && additionalTrustedCas(given), old);
  });

  it('gets the current series when no renewal is in progress', () => {
    assert.deepEqual(renewalForWitness(state(...voting))?.authorities, old);
  });

  it('finally trusts only the next CAs', () => {
    const all = [a, b, w];
    const last = [
      ...begun,
      ...all.map((member) => takenEvent(member, 'trust')),
      advancedEvent('issue'),
      ...all.map((member) => takenEvent(member, 'issue')),
      advancedEvent('retire'),
    ];
    assert.equal(renewalForWitness(state(...last)), null);
    const given = renewalForWitness(state(...last, takenEvent(a, 'retire'), takenEvent(b, 'retire')));
    assert.deepEqual(given?.authorities, next);
    assert.deepEqual(given && additionalTrustedCas(given), {});
  });
});

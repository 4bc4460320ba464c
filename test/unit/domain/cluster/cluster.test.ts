/** The specification of cluster membership. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { clusterDecider } from '#domain/cluster/cluster.ts';
import type { ClusterCommand, ClusterEvent, MemberDetails } from '#domain/cluster/cluster-messages.ts';
import type { GatewayRole } from '#domain/cluster/gateway-role.ts';
import { specification } from '../specification.ts';

const { given } = specification(clusterDecider);
const ca = { series: 1, certificate: 'Z3c' };
const cas = { gateway: ca, peer: ca, client: ca };
const clusterId = '5f0c6f3a-9d1c-4d7f-8c1e-0a6f3b8b6d11';

function buildMember(name: string, key = name): MemberDetails {
  const node = `${name}-00000001`;
  const addresses = { site: '', peerAddress: `${name}:2528`, etcdClient: `https://${name}:2379` };
  return { node, name, publicKey: key, nodeKey: name, ...addresses, etcdPeer: `https://${name}:2380` };
}
const [a, b, c, d, e] = ['a', 'b', 'c', 'd', 'e'].map((name) => buildMember(name)) as [
  MemberDetails,
  MemberDetails,
  MemberDetails,
  MemberDetails,
  MemberDetails,
];

const formed: ClusterEvent = {
  type: 'ClusterFormed',
  clusterId,
  generation: 1,
  founder: a.node,
  authorities: cas,
  at: 1,
};
const admittedEvent = (member: MemberDetails, role: GatewayRole): ClusterEvent =>
  role === 'witness'
    ? { type: 'WitnessAdmitted', ...member, at: 1 }
    : { type: 'GatewayAdmitted', ...member, role, at: 1 };
const roleChanged = ({ node }: MemberDetails, to: GatewayRole): ClusterEvent => {
  return { type: 'GatewayRoleChanged', node, role: to, at: 1 };
};
const removedEvent = ({ node }: MemberDetails): ClusterEvent => ({ type: 'GatewayRemoved', node, at: 1 });
const admit = (member: MemberDetails, requestedRole: GatewayRole | 'auto' = 'auto'): ClusterCommand => {
  return { type: 'AdmitMember', member, role: requestedRole, at: 1 };
};
const remove = ({ node }: MemberDetails, toPair = false): ClusterCommand => {
  return { type: 'RemoveMember', node, toPair, at: 1 };
};

const oneVoter = [formed, admittedEvent(a, 'voter')];
const pair = [...oneVoter, admittedEvent(b, 'standby')];
const threeVoters = [...pair, admittedEvent(c, 'voter'), roleChanged(b, 'voter')];
const witnessed = [...pair, admittedEvent(c, 'witness'), roleChanged(b, 'voter')];

const formCommand = (external: boolean): ClusterCommand => {
  return { type: 'FormCluster', clusterId, founder: a, authorities: cas, external, at: 1 };
};

describe('a cluster', () => {
  it('is formed once, with one voting gateway', () => {
    const form = formCommand(false);
    given()
      .when(form)
      .records(...oneVoter);
    given(...oneVoter)
      .when(form)
      .refuses('already-formed');
    given().when(admit(a)).refuses('not-formed');
  });

  it('appoints a new standby when it loses one and a candidate exists', () => {
    given(...pair, admittedEvent(c, 'gateway'))
      .when(remove(b))
      .records(roleChanged(c, 'standby'), removedEvent(b));
    given(...threeVoters, admittedEvent(d, 'gateway'))
      .when(remove(d))
      .records(removedEvent(d));
  });

  it('has no voters with an external database, through joins, removals and recovery', () => {
    const chosen: ClusterEvent = { type: 'ExternalEngineChosen', at: 1 };
    const withExternalEtcd = [formed, chosen, admittedEvent(a, 'gateway')];
    given()
      .when(formCommand(true))
      .records(...withExternalEtcd);
    given(...withExternalEtcd)
      .when(admit(b))
      .records(admittedEvent(b, 'gateway'));
    for (const requestedRole of ['voter', 'standby', 'witness'] as const) {
      given(...withExternalEtcd)
        .when(admit(b, requestedRole))
        .refuses('external-engine');
    }
    given(...withExternalEtcd, admittedEvent(b, 'gateway'))
      .when(remove(a))
      .records(removedEvent(a));
    given(...withExternalEtcd)
      .when(remove(a))
      .refuses('last-gateway');
    const survivor = { survivor: a.node, dead: [], authorities: cas, at: 1 };
    given(...withExternalEtcd)
      .when({ type: 'StartGeneration', generation: 2, from: '3', ...survivor })
      .records({ type: 'GenerationStarted', generation: 2, from: '3', dead: [], authorities: cas, at: 1 });
  });

  it('makes the second gateway a standby, and all three voters when a third joins', () => {
    given(...oneVoter)
      .when(admit(b))
      .records(admittedEvent(b, 'standby'));
    given(...pair)
      .when(admit(c))
      .records(admittedEvent(c, 'voter'), roleChanged(b, 'voter'));
    given(...threeVoters)
      .when(admit(d))
      .records(admittedEvent(d, 'gateway'));
  });

  it('accepts a witness as the third member', () => {
    given(...pair)
      .when(admit(c, 'witness'))
      .records(admittedEvent(c, 'witness'), roleChanged(b, 'voter'));
    given(...oneVoter)
      .when(admit(c, 'witness'))
      .refuses('two-voters');
  });

  it('rejects two or four voters', () => {
    given(...oneVoter)
      .when(admit(b, 'voter'))
      .refuses('two-voters');
    given(...threeVoters)
      .when(admit(d, 'voter'))
      .refuses('even-voters');
  });

  it('has five voters when two more are requested, and never more', () => {
    const fiveVoters = [
      ...threeVoters,
      admittedEvent(d, 'gateway'),
      admittedEvent(e, 'voter'),
      roleChanged(d, 'voter'),
    ];
    given(...threeVoters, admittedEvent(d, 'gateway'))
      .when(admit(e, 'voter'))
      .records(admittedEvent(e, 'voter'), roleChanged(d, 'voter'));
    given(...fiveVoters, admittedEvent(buildMember('f'), 'gateway'))
      .when(admit(buildMember('g'), 'voter'))
      .refuses('too-many-voters');
  });

  it('refuses a second standby, and has none once there are three voters', () => {
    given(...pair)
      .when(admit(c, 'standby'))
      .refuses('no-standby-needed');
    given(...threeVoters)
      .when(admit(d, 'standby'))
      .refuses('no-standby-needed');
    given(...oneVoter, admittedEvent(d, 'gateway'), admittedEvent(b, 'standby'))
      .when(admit(c))
      .records(admittedEvent(c, 'voter'), roleChanged(d, 'voter'), roleChanged(b, 'gateway'));
  });

  it('admits a gateway once, and reserves its name while it is a member', () => {
    given(...pair)
      .when(admit(b))
      .recordsNothing();
    given(...pair)
      .when(admit(buildMember('b', 'another key')))
      .refuses('name-taken');
    given(...pair)
      .when(admit({ ...c, name: 'b' }))
      .refuses('name-taken');
    given(...pair, removedEvent(b))
      .when(admit(b))
      .refuses('removed-member');
    given(...pair, removedEvent(b))
      .when(admit({ ...b, node: 'b-00000002' }))
      .records(admittedEvent({ ...b, node: 'b-00000002' }, 'standby'));
  });
});

describe('a member that leaves', () => {
  it('is simply removed if it does not vote; a repeated request is recorded once', () => {
    given(...pair)
      .when(remove(b))
      .records(removedEvent(b));
    given(...pair, removedEvent(b))
      .when(remove(b))
      .recordsNothing();
    given(...pair)
      .when(remove(c))
      .refuses('unknown-member');
  });

  it('passes its vote to a non-voting gateway', () => {
    given(...threeVoters, admittedEvent(d, 'gateway'))
      .when(remove(c))
      .records(roleChanged(d, 'voter'), removedEvent(c));
  });

  it("cannot be the only voter, because etcd's data could no longer be copied from it", () => {
    for (const toPair of [false, true])
      given(...pair)
        .when(remove(a, toPair))
        .refuses('only-voter');
    given(...pair)
      .when(remove(b))
      .records(removedEvent(b));
  });

  it('cannot leave two voters behind, unless the cluster is asked to become a pair', () => {
    given(...threeVoters)
      .when(remove(c))
      .refuses('three-to-two');
    given(...threeVoters)
      .when(remove(c, true))
      .records(roleChanged(b, 'standby'), removedEvent(c));
    given(...witnessed)
      .when(remove(b, true))
      .refuses('three-to-two');
    given(...witnessed)
      .when(remove(c, true))
      .records(roleChanged(b, 'standby'), { type: 'WitnessRemoved', node: c.node, at: 1 });
  });

  it('cannot be the last gateway', () => {
    given(...oneVoter)
      .when(remove(a))
      .refuses('last-gateway');
  });
});

describe('a new generation', () => {
  const start = (generation: number, dead: MemberDetails[]): ClusterCommand => {
    const names = dead.map(({ node }) => node);
    const common = {
      type: 'StartGeneration',
      generation,
      from: '70',
      survivor: b.node,
      authorities: cas,
    } as const;
    return { ...common, dead: names, at: 1 };
  };
  it('starts with the survivor as its only voter, removes dead members and witnesses, and demotes the others', () => {
    const generation: ClusterEvent = {
      type: 'GenerationStarted',
      generation: 2,
      from: '70',
      dead: [a.node],
      authorities: cas,
      at: 1,
    };
    given(...threeVoters)
      .when(start(2, [a]))
      .records(generation, roleChanged(c, 'gateway'), removedEvent(a));
    given(...witnessed)
      .when(start(2, [a]))
      .records(generation, removedEvent(a), { type: 'WitnessRemoved', node: c.node, at: 1 });
    const state = given(...threeVoters, generation, roleChanged(c, 'gateway'), removedEvent(a)).state();
    assert.ok(state.status === 'formed');
    assert.equal(state.generation, 2);
  });
  it('must follow the previous one, and cannot start with a dead gateway', () => {
    given(...threeVoters)
      .when(start(3, [a]))
      .refuses('not-the-next-generation');
    given(...threeVoters)
      .when(start(2, [b]))
      .refuses('last-gateway');
  });
});

describe('addresses of a member', () => {
  it('are recorded when they change', () => {
    const { site, peerAddress, etcdClient, etcdPeer } = b;
    const unchanged = { node: b.node, site, peerAddress, etcdClient, etcdPeer, at: 1 };
    given(...pair)
      .when({ type: 'ChangeAddresses', ...unchanged })
      .recordsNothing();
    const moved = { ...unchanged, site: 'Berlin' };
    given(...pair)
      .when({ type: 'ChangeAddresses', ...moved })
      .records({ type: 'MemberAddressesChanged', ...moved });
    given(...oneVoter)
      .when({ type: 'ChangeAddresses', ...moved })
      .refuses('unknown-member');
  });
});

describe('a switchover', () => {
  const begin = ({ node }: MemberDetails): ClusterCommand => ({ type: 'BeginSwitchover', to: node, at: 1 });
  const end = ({ node }: MemberDetails): ClusterCommand => ({ type: 'EndSwitchover', standby: node, at: 1 });
  const switching = [...pair, roleChanged(b, 'voter')];

  it('lets both gateways of a pair vote, and ends once, with either as the standby', () => {
    given(...pair)
      .when(begin(b))
      .records(roleChanged(b, 'voter'));
    given(...switching)
      .when(begin(b))
      .recordsNothing();
    for (const standby of [a, b])
      given(...switching)
        .when(end(standby))
        .records(roleChanged(standby, 'standby'));
    given(...switching, roleChanged(a, 'standby'))
      .when(end(b))
      .recordsNothing();
    given(...switching, roleChanged(a, 'standby'))
      .when(remove(a))
      .records(removedEvent(a));
  });

  it('is refused in any other cluster, and until the CAs that a removed gateway knows are renewed', () => {
    for (const history of [oneVoter, threeVoters, witnessed])
      given(...history)
        .when(begin(a))
        .refuses('not-a-pair');
    given(...threeVoters, roleChanged(b, 'standby'), removedEvent(c))
      .when(begin(b))
      .refuses('authorities-renewing');
  });

  it('refuses admissions and removals while it runs', () => {
    for (const command of [admit(c), remove(a), remove(b)])
      given(...switching)
        .when(command)
        .refuses('switchover-running');
  });
});

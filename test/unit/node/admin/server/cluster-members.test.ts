/** The members as the admin API shows them: availability, lag and what this gateway cannot know. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { LogStatus } from '#consensus/event-log.ts';
import { buildMemberRows as rowsOf } from '#node/admin/features/system/cluster/cluster-members.ts';
import type { EtcdMember } from '#node/cluster/administration/port.ts';
import type { ClusterMember, ClusterView } from '#node/storage/ledger/cluster-port.ts';

const member = (node: string, overrides: Partial<ClusterMember> = {}): ClusterMember => ({
  node,
  name: node,
  role: 'voter',
  site: '',
  peerAddress: '',
  alive: true,
  spoolEpoch: 1,
  spoolOwner: node,
  ackedPosition: 90n,
  twinHosts: [],
  version: '0.1.0',
  maxLogFormat: 1,
  ...overrides,
});

const view: ClusterView = {
  mode: 'voter',
  clusterId: 'c',
  generation: 1,
  self: 'a',
  quorum: true,
  reason: '',
  members: [
    member('a', { ackedPosition: 80n }),
    member('b', { alive: false }),
    member('w', { role: 'witness', alive: false, ackedPosition: null }),
  ],
  spoolEpoch: 1,
  formerMembers: [],
  departure: null,
  leaseUntilNs: null,
};

const log: LogStatus = {
  mode: 'voter',
  generation: 1,
  localHead: 100n,
  quorumHead: 100n,
  writable: true,
  reason: '',
  writeBlocker: null,
  notice: '',
  damagedAt: null,
};

const memberRows = (facts: Parameters<typeof rowsOf>[0]) => rowsOf(facts, null);
const witness: EtcdMember = { node: 'w', state: 'voter', version: '3.5.33', leader: false, answers: true };
const aliveByNode = (rows: ReturnType<typeof memberRows>) =>
  Object.fromEntries(rows.map(({ node, alive }) => [node, alive]));

describe('the member rows', () => {
  it('measure lag against the newest position of any member; the local position is exact', () => {
    const rows = memberRows({ view, log, etcdMembers: [] });
    assert.deepEqual(
      rows.map(({ position, behind }) => ({ position, behind })),
      [
        { position: '100', behind: 0 },
        { position: '90', behind: 10 },
        { position: null, behind: null },
      ],
    );
    const [own] = memberRows({ view, log: { ...log, localHead: 70n }, etcdMembers: [] });
    assert.equal(own?.behind, 20);
  });

  it("take a witness's availability from etcd", () => {
    assert.deepEqual(aliveByNode(memberRows({ view, log, etcdMembers: [witness] })), {
      a: true,
      b: false,
      w: true,
    });
    assert.deepEqual(aliveByNode(memberRows({ view, log, etcdMembers: [{ ...witness, answers: false }] })), {
      a: true,
      b: false,
      w: false,
    });
    assert.deepEqual(aliveByNode(memberRows({ view, log, etcdMembers: [] })), { a: true, b: false, w: null });
  });

  it('do not show stale data about other members after the quorum is lost', () => {
    for (const writeBlocker of ['no-quorum', 'fenced'] as const) {
      assert.deepEqual(aliveByNode(memberRows({ view, log: { ...log, writeBlocker }, etcdMembers: [] })), {
        a: true,
        b: null,
        w: null,
      });
    }
  });

  it('show whether the others respond when there is no quorum, and why one accepts no mail', () => {
    const report = { hasQuorum: false, isDiskFull: true, runLevel: 'running' } as const;
    const facts = { view, log: { ...log, writeBlocker: 'no-quorum' }, etcdMembers: [] } as const;
    const silent = rowsOf(facts, [{ node: 'b', isResponsive: false, clockOffsetMs: null, report: null }]);
    assert.deepEqual(aliveByNode(silent), { a: true, b: false, w: null });
    const [, full] = rowsOf(facts, [{ node: 'b', isResponsive: true, clockOffsetMs: 7, report }]);
    assert.equal(full?.alive, true);
    assert.equal(full?.refusal, 'disk-full');
    assert.equal(full?.clockOffsetMs, 7);
  });
});

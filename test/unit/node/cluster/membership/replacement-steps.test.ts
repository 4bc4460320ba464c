/** The progress of a replacement, derived from member status alone: for a lost voter, a follower and a witness. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ClusterMemberRow, ClusterStatus } from '#node/admin/features/system/cluster/cluster-types.ts';
import {
  planReplacement,
  type ReplacementStage,
  replacementProgress,
} from '#node/cluster/membership/member/replacement-steps.ts';
import {
  buildReplacement,
  degraded,
  newcomer,
  pairWithWitness,
  withoutMember,
} from '#test/support/node/admin/server/fake-cluster/cluster-states.ts';

const cluster = degraded['no-second-copy']; // Three voters, two of which are down. In this test, changes are still possible.
const threeVoters: ClusterStatus = { ...cluster, warnings: [], progress: [] };
const lost = threeVoters.members[2]!;
const begun = buildReplacement(threeVoters, lost, 0);
const follower = { ...newcomer, engine: null };
const runningVoter: Partial<ClusterMemberRow> = {
  alive: true,
  engine: { state: 'voter', version: '3.5.33', leader: false, answers: true },
};

const withMember = (status: ClusterStatus, member: ClusterMemberRow): ClusterStatus => {
  return { ...status, members: [...status.members, member] };
};
const allVote = (status: ClusterStatus): ClusterStatus => {
  return { ...status, members: status.members.map((member) => ({ ...member, ...runningVoter })) };
};

describe('the replacement of a voter', () => {
  const getProgress = (status: ClusterStatus): { stepIndex: number } & ReplacementStage => {
    const { at: stepIndex, now: stage } = replacementProgress(status, begun);
    return { stepIndex, ...stage };
  };

  it('needs a token, waits until the new gateway has started and caught up, then removes the lost one', () => {
    assert.deepEqual(planReplacement(threeVoters, lost), { steps: ['token', 'out', 'votes'], spare: '' });
    assert.deepEqual(getProgress(threeVoters), { stepIndex: 0, stage: 'token', joins: 'gateway' });
    const progressAfterJoin = (overrides: Partial<ClusterMemberRow>) =>
      getProgress(withMember(threeVoters, { ...follower, ...overrides }));
    assert.deepEqual(progressAfterJoin({ alive: false, behind: null }), {
      stepIndex: 0,
      stage: 'starts',
      name: 'gw-4',
    });
    assert.deepEqual(progressAfterJoin({ behind: 1200 }), {
      stepIndex: 0,
      stage: 'catches-up',
      name: 'gw-4',
      behind: 1200,
    });
    // The lag seen while there is one change per second.
    assert.deepEqual(progressAfterJoin({ behind: 5 }), { stepIndex: 1, stage: 'remove' });
    assert.deepEqual(progressAfterJoin({ behind: null }), {
      stepIndex: 0,
      stage: 'catches-up',
      name: 'gw-4',
      behind: null,
    });
    assert.deepEqual(progressAfterJoin({}), { stepIndex: 1, stage: 'remove' });
  });

  it('is complete when there are as many voters as before and nothing is pending', () => {
    const removed = withoutMember(withMember(threeVoters, follower), lost.node);
    assert.deepEqual(
      removed.members.map(({ role }) => role),
      ['voter', 'voter', 'voter'],
    );
    assert.deepEqual(getProgress(removed), {
      stepIndex: 2,
      stage: 'votes',
      there: 1,
      count: 3,
      waitsFor: '',
    });
    const waitsFor = 'a new voter is copying the etcd data';
    const busy = { ...allVote(removed), settling: waitsFor, progress: [waitsFor] };
    assert.deepEqual(getProgress(busy), { stepIndex: 2, stage: 'votes', there: 3, count: 3, waitsFor });
    assert.deepEqual(getProgress({ ...allVote(removed), writable: false, reason: 'no leader' }), {
      stepIndex: 2,
      stage: 'votes',
      there: 3,
      count: 3,
      waitsFor: 'no leader',
    });
    const caRenewal = 'the authorities of the cluster are renewed'; // This takes a long time, and voting does not depend on it.
    assert.deepEqual(getProgress({ ...allVote(removed), progress: [caRenewal] }), {
      stepIndex: 3,
      stage: 'done',
    });
  });

  it("relies on the recorded roles if etcd's status is unavailable", () => {
    const removed = withoutMember(withMember(threeVoters, follower), lost.node);
    assert.equal(replacementProgress({ ...removed, mode: 'client' }, begun).now.stage, 'done');
  });

  it('uses an existing follower that has caught up', () => {
    const before = withMember(threeVoters, follower);
    const plan = planReplacement(before, lost);
    assert.deepEqual(plan, { steps: ['spare', 'out', 'votes'], spare: 'gw-4' });
    const {
      steps,
      at: stepIndex,
      now: stage,
    } = replacementProgress(before, buildReplacement(before, lost, 0));
    assert.deepEqual(steps, plan.steps);
    assert.equal(stepIndex, 1);
    assert.deepEqual(stage, { stage: 'remove' });
    const withLaggingFollower = withMember(threeVoters, { ...follower, behind: 1000 });
    assert.equal(planReplacement(withLaggingFollower, lost).spare, '');
  });

  it('replaces a follower only with a new gateway', () => {
    const before = withMember(withMember(threeVoters, follower), {
      ...follower,
      node: 'gw-5-0000000a',
      name: 'gw-5',
    });
    assert.equal(planReplacement(before, follower).spare, '');
    const progress = replacementProgress(before, buildReplacement(before, follower, 0));
    assert.deepEqual(progress.now, { stage: 'token', joins: 'gateway' });
  });
});

describe('the replacement of a witness', () => {
  const witness = pairWithWitness.members[2]!;
  const replacement = buildReplacement(pairWithWitness, witness, 0);

  it('removes the old witness first; one gateway votes until the new one has joined', () => {
    const steps = ['free', 'witness-token', 'votes'];
    assert.deepEqual(planReplacement(pairWithWitness, witness), { steps, spare: '' });
    const first = replacementProgress(pairWithWitness, replacement);
    assert.equal(first.at, 0);
    assert.deepEqual(first.now, { stage: 'remove' });
    const pair = withoutMember(pairWithWitness, witness.node);
    assert.deepEqual(
      pair.members.map(({ role }) => role),
      ['voter', 'standby'],
    );
    const unsettled = replacementProgress({ ...pair, settling: 'a voter is being removed' }, replacement);
    assert.deepEqual(unsettled.now, {
      stage: 'votes',
      there: 1,
      count: 1,
      waitsFor: 'a voter is being removed',
    });
    assert.equal(unsettled.at, 0);
    const settled = replacementProgress(pair, replacement);
    assert.equal(settled.at, 1);
    assert.deepEqual(settled.now, { stage: 'token', joins: 'witness' });
    const [memberA, memberB] = pair.members as [ClusterMemberRow, ClusterMemberRow];
    const newWitness = { ...witness, node: 'witness-2-0000000a', name: 'witness-2' };
    const withNewWitness = {
      ...pair,
      members: [memberA, { ...memberB, role: 'voter' as const }, newWitness],
    };
    assert.deepEqual(replacementProgress(withNewWitness, replacement), {
      steps,
      spare: '',
      at: 3,
      now: { stage: 'done' },
    });
  });

  it('is complete immediately if a follower takes its vote', () => {
    const before = withMember(pairWithWitness, follower);
    assert.deepEqual(planReplacement(before, witness), { steps: ['spare', 'out', 'votes'], spare: 'gw-4' });
    const after = allVote(withoutMember(before, witness.node));
    const { at: stepIndex, now: stage } = replacementProgress(after, buildReplacement(before, witness, 0));
    assert.equal(stepIndex, 3);
    assert.deepEqual(stage, { stage: 'done' });
  });
});

/** What `sealgate cluster` says, and its exit code, for each kind of failure. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isClusterAlert } from '#node/admin/features/monitoring/status/cluster-alerts.ts';
import { allAlerts } from '#node/admin/features/monitoring/status/status-alerts.ts';
import type { GatewayStatus } from '#node/admin/features/monitoring/status/status-types.ts';
import type { ClusterMemberRow, ClusterStatus } from '#node/admin/features/system/cluster/cluster-types.ts';
import type { ShadowCounts } from '#node/cluster/shadow/protocol/counts-file.ts';
import { runWith } from '#test/support/node/admin/cli/run-with.ts';
import {
  buildHistoryStatus,
  degraded,
  pairWithWitness,
  summariseCluster,
} from '#test/support/node/admin/server/fake-cluster/cluster-states.ts';
import { healthy } from '#test/support/node/admin/server/sample-status.ts';

const MINUTE_MS = 60_000;

function runClusterStatus(
  cluster: ClusterStatus,
  gateway: Partial<GatewayStatus> = {},
  history = buildHistoryStatus(cluster),
): ReturnType<typeof runWith> {
  const alerts = allAlerts({ ...healthy, cluster: summariseCluster(cluster), ...gateway }, Date.now());
  const overview = { clusterAlarms: alerts.filter(isClusterAlert) };
  const responses: Record<string, object> = { 'cluster.status': cluster, 'cluster.history': history };
  return runWith((procedure) => responses[procedure] ?? overview, 'cluster');
}

/** Changes the members in order. */
const withMembers = (cluster: ClusterStatus, ...changes: Partial<ClusterMemberRow>[]): ClusterStatus => ({
  ...cluster,
  members: cluster.members.map((member, index) => ({ ...member, ...changes[index] })),
});

const commandsIn = (text: string): string[] => text.match(/(?<=^ {3})(Command|Only if).*/gm) ?? [];

it('succeeds when no member is known to be down', async () => {
  for (const alive of [true, null])
    assert.equal((await runClusterStatus(withMembers(pairWithWitness, {}, {}, { alive }))).isOk, true);
});

it('fails while history has only one copy, except during a rolling upgrade', async () => {
  const [first, second] = buildHistoryStatus(pairWithWitness).rows;
  const withSingleCopy = (state: 'running' | 'outdated') =>
    runClusterStatus(
      pairWithWitness,
      {},
      { isRedundant: false, isUpToDate: false, rows: [first!, { ...second!, state, holders: ['gw-2'] }] },
    );
  const { isOk, text } = await withSingleCopy('running');
  assert.equal(isOk, false);
  assert.match(text, /^! {2}the history of gw-2 has only one copy, on gw-2$/m);
  assert.equal((await withSingleCopy('outdated')).isOk, true);
});

it('fails when a member is down', async () => {
  const { isOk, text } = await runClusterStatus(degraded['witness-gone']);
  assert.equal(isOk, false);
  assert.match(text, /^! {2}No response from witness witness-1\./m);
  assert.deepEqual(commandsIn(text), [
    'Command on witness-1: sealgate witness start',
    'Only if it is permanently lost: sealgate cluster replace witness-1 --reason "machine lost"',
  ]);
});

it('advises starting a gateway that is down, and replacing or recovering only as a last resort', async () => {
  const replace = 'Only if it is permanently lost: sealgate cluster replace gw-2 --reason "machine lost"';
  const recover =
    'Only if permanently lost and switched off: sealgate cluster recover --confirm-dead gw-2 --reason "machine lost"';
  for (const [condition, ...lastResort] of [
    ['gateway-gone', replace],
    ['one-copy', replace],
    ['no-second-copy'],
    ['pair-apart', recover],
    ['no-majority', recover],
    ['cut-off', recover],
  ] as const) {
    const { text } = await runClusterStatus(
      withMembers({ ...pairWithWitness, condition }, {}, { alive: false }),
    );
    assert.deepEqual(commandsIn(text), ['Command on gw-2: sealgate start', ...lastResort], condition);
  }
});

it('fails when a member is up but accepts no mail', async () => {
  for (const [refusal, sentence] of [
    ['disk-full', /gw-2 is not accepting mail: its disk is full/],
    ['drained', /Command: sealgate cluster drain gw-2 --cancel/],
    ['run-level', /Command: sealgate system run-level running --gateway gw-2/],
  ] as const) {
    const { isOk, text } = await runClusterStatus(withMembers(pairWithWitness, {}, { refusal }));
    assert.equal(isOk, false);
    assert.match(text, sentence);
  }
});

it('reports a failed drain or removal as past, with the command that dismisses it', async () => {
  const { node, name } = pairWithWitness.members[1]!;
  for (const [goal, verb] of [
    ['empty', 'drain'],
    ['out', 'remove'],
  ] as const) {
    const departure = {
      node,
      name,
      aim: goal,
      reason: 'new disks',
      sinceMs: 1,
      givenUp: '6 messages are left',
    };
    const { text } = await runClusterStatus(
      withMembers({ ...pairWithWitness, departure }, {}, { alive: false }),
    );
    assert.match(text, new RegExp(`^! {2}the last attempt to ${verb} gw-2 failed\\. At that time: 6 `, 'm'));
    assert.match(text, /^ {3}to dismiss this notice: sealgate cluster drain gw-2 --cancel /m);
    assert.doesNotMatch(text, /gw-2 accepts mail/);
  }
});

it('does not say that changes can be made when the disk is full', async () => {
  const { isOk, text } = await runClusterStatus(pairWithWitness, {
    spool: { ...healthy.spool, freeBytes: 0 },
  });
  assert.equal(isOk, false);
  assert.match(text, /^!! Not accepting mail: the disk is full/m);
  assert.doesNotMatch(text, /^changes can be made/m);
});

describe('without a majority', () => {
  const splitPair = withMembers(degraded['pair-apart'], {}, { alive: false });
  const node = splitPair.members[1]!.node;
  const withCopies = (overrides: Partial<ShadowCounts>): Partial<GatewayStatus> => ({
    copies: {
      mirrored: 0,
      unmirrored: 0,
      held: 7,
      adopted: 0,
      possibleDoubles: 0,
      duplicates: { confirmed: 0, ids: [] },
      takenOver: 0,
      returning: false,
      leaving: false,
      refusing: false,
      heldFor: [{ node, messages: 7 }],
      takeover: null,
      ...overrides,
    },
  });

  it('names every member that is down in the recovery command', async () => {
    const { text } = await runClusterStatus(
      withMembers(degraded['no-majority'], {}, { alive: false }, { alive: false }),
    );
    assert.match(
      text,
      /switched off: sealgate cluster recover --confirm-dead gw-2,witness-1 --reason "machine lost"$/m,
    );
  });

  it('suggests recovery on the only voter, which may have been restored from a backup', async () => {
    const restored = withMembers(
      { ...splitPair, condition: 'no-majority' },
      { role: 'voter' },
      { role: 'standby' },
    );
    assert.match(
      (await runClusterStatus(restored)).text,
      /restored from a backup.*\n {3}Only if its etcd data is lost.* recover --confirm-dead gw-2 /,
    );
  });

  it('says when offline operation ends, and how many changes were made offline', async () => {
    const getOfflineText = async (active: boolean, hours: number, isStuck = false): Promise<string> => {
      const state = {
        active,
        untilMs: Date.now() + hours * 60 * MINUTE_MS,
        changes: 3,
        upToDateAtMs: null,
        isStuck,
      };
      return (
        await runClusterStatus(splitPair, { cluster: { ...summariseCluster(splitPair)!, offline: state } })
      ).text;
    };
    assert.match(
      await getOfflineText(true, 48),
      /^! {2}This gateway works offline until 2.*\n! {2}3 changes made offline/m,
    );
    assert.match(await getOfflineText(true, 5), /^!! This gateway works offline until/m);
    assert.match(
      await getOfflineText(false, -1),
      /^!! Offline operation ended at 2.* wait until there is a majority/m,
    );
    assert.match(
      await getOfflineText(false, 48, true),
      /^!! 3 changes made offline .* the merge does not finish/m,
    );
  });

  it('does not suggest declaring a voter dead that still responds', async () => {
    const { text } = await runClusterStatus(withMembers(splitPair, {}, { alive: true }), withCopies({}));
    assert.match(text, /The voter’s etcd is unreachable/);
    assert.doesNotMatch(text, /confirm-dead|waiting/);
  });

  it("says how many of the voter's messages wait, and until when", async () => {
    const due = await runClusterStatus(
      splitPair,
      withCopies({ takeover: { node, outlook: 'due', atMs: Date.UTC(2027, 0, 2, 3, 4) } }),
    );
    assert.match(due.text, /^! {2}7 messages accepted by gw-2 are waiting\. .* at 2027-01-02 03:04:00 UTC/m);
    const never = await runClusterStatus(
      splitPair,
      withCopies({ takeover: { node, outlook: 'never', atMs: null } }),
    );
    assert.match(never.text, /^!! 7 messages accepted by gw-2 are waiting\. .* recover the cluster/m);
    const done = await runClusterStatus(
      splitPair,
      withCopies({ takeover: { node, outlook: 'done', atMs: null }, takenOver: 7 }),
    );
    assert.match(done.text, /has taken over 7 messages from gw-2/);
    assert.doesNotMatch(done.text, /waiting/);
  });

  it('does not report waiting messages until the standby has a takeover plan', async () => {
    assert.doesNotMatch((await runClusterStatus(splitPair, withCopies({}))).text, /waiting/);
  });
});

describe('clock drift', () => {
  const runWithClockOffsets = (...minutes: (number | null)[]): ReturnType<typeof runWith> =>
    runClusterStatus(
      withMembers(
        pairWithWitness,
        ...minutes.map((offset) => ({ clockOffsetMs: offset === null ? null : offset * MINUTE_MS })),
      ),
    );

  it('is tolerated up to a minute', async () => {
    assert.equal((await runWithClockOffsets(0, 0.9, null)).isOk, true);
  });

  it('is reported for both gateways of a pair, because either clock may be wrong', async () => {
    const ahead = await runWithClockOffsets(0, 62, null);
    assert.equal(ahead.isOk, false);
    assert.match(ahead.text, /^!! The clock of gw-2 is 62 min ahead of gw-1\. .* on gw-1, gw-2,/m);
    assert.match(
      (await runWithClockOffsets(0, -2, null)).text,
      /^! {2}The clock of gw-1 is 2 min ahead of gw-2\./m,
    );
  });

  it('is reported for the member whose clock disagrees with the majority', async () => {
    const { text } = await runWithClockOffsets(0, 5 * 60, 5 * 60);
    assert.match(text, /The clock of gw-1 is 5 h behind gw-2, witness-1\. .* on gw-1, for example/);
  });
});

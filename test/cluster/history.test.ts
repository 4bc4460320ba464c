/**
 * Traces, decision records, report counts and pending CAs outlive every gateway that wrote them. Uses real gateways and
 * a real etcd.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { MonthlyReport } from '#node/admin/features/monitoring/reports/reports-types.ts';
import type { RuleHits } from '#node/admin/features/policy/decisions/cluster-hits.ts';
import type { DraftComparison } from '#node/admin/features/policy/decisions/draft-comparison.ts';
import type { Replay } from '#node/admin/features/policy/decisions/replay-message.ts';
import type { HistoryStatus } from '#node/history/replication/history-status.ts';
import type { MessagePage } from '#node/history/traces/queries/cluster-traces.ts';
import { listRecordFiles } from '#node/storage/decisions/record-file.ts';
import { listDecisionFolders } from '#node/storage/history/copy-layout.ts';
import { killWithEtcd } from '#test/support/cluster/kill-gateway.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import { filesContaining } from '#test/support/consensus/redactions.ts';
import { assertFilesClassified } from '#test/support/gateway/file-fates.ts';
import { type OpensslCa, opensslCa } from '#test/support/gateway/openssl-ca.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';

const WITHIN_MS = 120_000;
const ALICE = 'alice@ours.example';
const ERASED = 'qzjxkvwq@partner.example';
const SIGNERS = ['paul@partner.example', ERASED, 'pia@partner.example'];
let cluster: ScratchCluster;
let ca: OpensslCa;
let expected: Awaited<ReturnType<typeof readHistory>>;
const spoolIds: string[] = [];

const eventually = (condition: () => boolean | Promise<boolean>) =>
  until(condition, WITHIN_MS, () => cluster.output());

async function receiveSigned(gateway: Gateway, from: string): Promise<void> {
  ca.issue(from, from);
  const mail = ca.signedMail({ by: from, from, to: ALICE, subject: 'hello' });
  let reply = '';
  await eventually(async () => {
    reply = await submit(gateway.outsidePort, { from, to: [ALICE], mail }).catch(() => '');
    return reply.startsWith('250');
  });
  spoolIds.push(reply.slice(reply.lastIndexOf(' ') + 1));
  await gateway.arrival(ALICE, ({ text }) => text.includes(from));
}

const listPendingCas = (on: Gateway) =>
  on.admin.query<{ id: string; mails: number }[]>('authorities.undecided');

async function readHistory(on: Gateway) {
  const { rows } = await on.admin.query<MessagePage>('mails.list', { search: '@partner.example' });
  const replays = [];
  for (const spoolId of spoolIds) {
    const { recipients, missing } = await on.admin.mutate<Replay>('decisions.replay', { spoolId });
    replays.push({ missing, recipients: recipients.map(({ gateway: _, ...replayed }) => replayed) });
  }
  const { gaps: _, ...report } = await on.admin.query<MonthlyReport>('reports.monthly', {});
  return {
    report,
    traces: rows.map(({ spoolId, state }) => `${spoolId} ${state}`),
    replays,
    comparison: await on.admin.mutate<DraftComparison>('decisions.compare', {}),
    hits: (await on.admin.query<RuleHits>('decisions.hits', {})).rules,
    pendingCas: await listPendingCas(on),
  };
}

const listGaps = async (on: Gateway): Promise<string[]> =>
  (await on.admin.query<MonthlyReport>('reports.monthly', {})).gaps.map(
    ({ kind, gateway }) => `${kind} ${gateway}`,
  );

const waitForCopies = (on: Gateway) =>
  eventually(async () => (await on.admin.query<HistoryStatus>('cluster.history')).isUpToDate);

before(async () => {
  ca = opensslCa('Partner');
  cluster = await ScratchCluster.start();
  const { first } = cluster;
  await addDomain(first, 'ours.example');
  await receiveSigned(first, SIGNERS[0]!);
  await cluster.init();
  const second = await cluster.join();
  await cluster.waitUntilHealthy(second);
  await receiveSigned(first, SIGNERS[1]!);
  await receiveSigned(second, SIGNERS[2]!);
  const { version, published } = await first.admin.query<{ version: number; published: { book: RuleSet } }>(
    'policy.state',
  );
  const hold = { name: 'Hold', when: { recipient: ALICE }, passes: [{ actions: [{ do: 'hold' }] }] };
  await first.admin.mutate('policy.saveDraft', {
    book: { ...published.book, rules: [hold, ...published.book.rules] },
    version,
  });
  await eventually(async () => (await listPendingCas(first))[0]?.mails === SIGNERS.length);
  await eventually(async () => (await readHistory(first)).traces.every((trace) => trace.endsWith(' sent')));
  expected = await readHistory(first);
  await waitForCopies(first);
});
after(async () => {
  await cluster?.remove();
  ca?.remove();
});

describe('the history of a pair', () => {
  it('counts each message once while both gateways have it', async () => {
    const { report, traces, replays, comparison, hits } = expected;
    const hitCount = hits.reduce((sum, { messages }) => sum + messages, 0);
    assert.equal(report.incoming.total, 3);
    assert.equal(traces.length, 3);
    assert.equal(comparison.changed, 3);
    assert.equal(hitCount, 3);
    assert.deepEqual(
      replays.flatMap(({ missing }) => missing),
      [],
    );
    assert.deepEqual(await readHistory(cluster.gateways[1]!), expected);
  });

  it('survives the loss of the voter, including the time before the cluster was created', async () => {
    const [first, second] = cluster.gateways as [Gateway, Gateway];
    await waitForCopies(second);
    await killWithEtcd(first);
    await cluster.waitForStatus(second, ({ condition }) => condition === 'pair-apart');
    assert.match(
      (await cli(second.settingsFile, 'cluster')).out,
      /^! {2}the history of gw-1 has only one copy, on gw-2$/m,
    );
    assert.deepEqual(await listPendingCas(second), expected.pendingCas);
    await succeeds(
      cli(second.settingsFile, 'cluster', 'recover', '--confirm-dead', 'gw-1', '--reason', 'lost'),
    );
    await cluster.waitUntilSoleMember(second);
    assert.deepEqual(await readHistory(second), expected);
  });

  it('is handed over before a planned removal, including the history of the lost voter', async () => {
    const second = cluster.gateways[1]!;
    const third = await cluster.join('auto', second, { node: 'gw-1' });
    await cluster.waitUntilHealthy(third);
    await cluster.waitUntilHealthy(second);
    await succeeds(cli(second.settingsFile, 'cluster', 'switchover', '--reason', 'test'));
    await cluster.waitUntilHealthy(third);
    const { out } = await succeeds(cli(third.settingsFile, 'cluster', 'remove', 'gw-2', '--dry-run'));
    assert.match(out, /gw-2 hands its history .* over/);
    assert.match(out, /only one copy, on gw-1,/);
    await succeeds(cli(third.settingsFile, 'cluster', 'remove', 'gw-2', '--reason', 'test'));
    await second.stop();
    await cluster.waitUntilSoleMember(third);
    assert.deepEqual(await readHistory(third), expected);
    assert.deepEqual(
      await listGaps(third),
      ['removed gw-1'],
      'only the lost gateway may have had more events',
    );
    assertFilesClassified(third.layout);
  });

  it('no longer contains an erased address in any copy', async () => {
    const { admin, layout } = cluster.gateways[2]!;
    const listAllRecordFiles = (): string[] =>
      listDecisionFolders(layout)
        .flatMap(listRecordFiles)
        .map(({ path }) => path);
    const filesBefore = listAllRecordFiles();
    assert.notDeepEqual(await filesContaining(layout.historyCopies, ERASED), []);
    await admin.mutate('erasure.erase', {
      address: ERASED,
      confirm: ERASED,
      despiteWaiting: true,
      reason: 'test',
    });
    for (const folder of [layout.historyCopies, layout.web])
      await eventually(async () => (await filesContaining(folder, ERASED)).length === 0);
    assert.notDeepEqual(listAllRecordFiles(), filesBefore);
    assert.equal((await admin.mutate<DraftComparison>('decisions.compare', {})).mails, 2);
  });

  it("activates the signers' certificates of both former gateways when their CA is trusted", async () => {
    const { admin } = cluster.gateways[2]!;
    const file = { fileName: 'root.pem', base64: ca.root.toString('base64'), reason: 'test' };
    const { entries } = await admin.mutate<{ entries: { id: string }[] }>('certificates.import', file);
    await admin.mutate('certificates.setTrust', { id: entries[0]?.id, trust: 'trusted', reason: 'test' });
    const isKnown = async (search: string): Promise<boolean> =>
      (await admin.query<{ rows: unknown[] }>('certificates.list', { search })).rows.length > 0;
    for (const signer of [SIGNERS[0]!, SIGNERS[2]!]) await eventually(() => isKnown(signer));
    assert.equal(await isKnown(ERASED), false);
  });
});

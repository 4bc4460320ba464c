/**
 * Four-eyes approval for rules and quarantined messages, scheduled publication, and rollback. With a real log.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { APPROVABLE_ACTIONS } from '#domain/admin/approvals/approval-policy.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';
import type { ApprovalsService } from '#node/admin/features/access/approvals/approvals-service.ts';
import { createApprovalsService } from '#node/admin/features/access/approvals/approvals-service.ts';
import type { QueueService } from '#node/admin/features/mail/queue/queue-types.ts';
import { withReleaseApproval } from '#node/admin/features/mail/queue/release-approval.ts';
import {
  type PolicyService,
  policyService,
  publishDueDrafts,
} from '#node/admin/features/policy/rules/policy-service.ts';
import { clusterService } from '#node/admin/features/system/cluster/cluster-service.ts';
import { ACCESS_RULES } from '#node/admin/server/admin-router.ts';
import { awaitReadModels } from '#node/admin/server/api/service-deps.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';

const HOUR_MS = 3_600_000;
const APPROVAL_NEEDED = { code: 'needs-consent' };

let gateway: RealParts;
let policy: PolicyService;
let approvals: ApprovalsService;

before(async () => {
  gateway = await realParts();
  policy = policyService(gateway.parts, { run: () => assert.fail('no draft is tested here') });
  approvals = createApprovalsService(gateway.parts, ACCESS_RULES);
  for (const id of ['paul', 'pia']) await gateway.addOperator(id, 'policy-operator', 'network-operator');
});
after(() => gateway?.stop());

const createRuleSet = (name: string): RuleSet => ({
  ...DEFAULT_RULE_SET,
  rules: [{ ...DEFAULT_RULE_SET.rules[0]!, name }],
});
const currentVersion = async () => ({ version: (await policy.state()).version });
const saveDraft = async (name: string) =>
  policy.saveDraft({ book: createRuleSet(name), ...(await currentVersion()) }, gateway.asActor('paul'));
const publish = async () => policy.publish(await currentVersion(), gateway.asActor('paul'));
const schedule = async (fromMs: number | null) =>
  policy.schedule({ ...(await currentVersion()), fromMs }, gateway.asActor('paul', 'new year'));
async function readRuleNames(): Promise<{ published: string | undefined; draft: string | undefined }> {
  await awaitReadModels(gateway.parts);
  const { published, draft } = await policy.state();
  return { published: published?.book.rules[0]?.name, draft: draft?.book.rules[0]?.name };
}
async function approveNewest(): Promise<void> {
  const [row] = await approvals.list({
    actor: 'operator/pia',
    permittedActions: APPROVABLE_ACTIONS,
    canViewAll: false,
  });
  await approvals.decide(
    { id: row!.id, decision: 'approve', permittedActions: APPROVABLE_ACTIONS },
    gateway.asActor('pia'),
  );
}

describe('rules', () => {
  it('can be rolled back, which keeps the draft', async () => {
    await saveDraft('first');
    await publish();
    await assert.rejects(
      policy.undo(await currentVersion(), gateway.asActor('paul')),
      /no earlier published rule set/,
    );
    await saveDraft('second');
    await publish();
    await saveDraft('third');
    assert.equal((await policy.before({}))?.rules[0]?.name, 'first');
    await policy.undo(await currentVersion(), gateway.asActor('paul'));
    assert.deepEqual(await readRuleNames(), { published: 'first', draft: 'third' });
  });

  it('are published at the scheduled time, once, unchanged, and in the name of the operator who scheduled them', async () => {
    await assert.rejects(schedule(gateway.parts.nowMs() - 1), /This time is in the past/);
    await schedule(gateway.parts.nowMs() + HOUR_MS);
    await assert.rejects(saveDraft('slipped in'), /scheduled for publication/);
    await publishDueDrafts(gateway.parts);
    assert.deepEqual(await readRuleNames(), { published: 'first', draft: 'third' });
    gateway.advance(HOUR_MS);
    const { version } = await currentVersion();
    await Promise.all([publishDueDrafts(gateway.parts), publishDueDrafts(gateway.parts)]); // As two gateways would.
    assert.deepEqual(await readRuleNames(), { published: 'third', draft: undefined });
    const { published, version: versionAfter } = await policy.state();
    assert.equal(published?.by, 'operator/paul');
    assert.equal(published?.reason, 'new year');
    assert.equal(versionAfter, version + 1);
  });

  it('remain a draft if the schedule is cancelled', async () => {
    await saveDraft('fourth');
    await schedule(gateway.parts.nowMs() + HOUR_MS);
    await schedule(null);
    gateway.advance(2 * HOUR_MS);
    await publishDueDrafts(gateway.parts);
    assert.deepEqual(await readRuleNames(), { published: 'third', draft: 'fourth' });
  });
});

describe('with four-eyes approval', () => {
  before(() =>
    approvals.setPolicy({ acts: ['publish-rules', 'release-held-mail'] }, gateway.asActor('paul')),
  );

  it('no procedure lets one operator publish rules', async () => {
    await assert.rejects(publish(), APPROVAL_NEEDED);
    await assert.rejects(schedule(gateway.parts.nowMs() + HOUR_MS), APPROVAL_NEEDED);
    await assert.rejects(policy.undo(await currentVersion(), gateway.asActor('paul')), APPROVAL_NEEDED);
    assert.deepEqual(await readRuleNames(), { published: 'third', draft: 'fourth' });
  });

  it('each request to publish shows the rules before and after', async () => {
    await awaitReadModels(gateway.parts);
    const rows = await approvals.list({
      actor: 'operator/pia',
      permittedActions: ['publish-rules'],
      canViewAll: false,
    });
    const changes = rows.map(({ about }) => about.change?.match(/^. \w+ rule '\w+'/gm)?.join());
    const toDraft = "+ New rule 'fourth',- Deleted rule 'third'";
    assert.deepEqual(changes.slice(1), [toDraft, toDraft]);
    assert.match(changes[0] ?? '', /^\+ New rule '(?:first|second)',- Deleted rule 'third'$/);
  });

  it('an approval applies only to the draft that was reviewed', async () => {
    await saveDraft('fifth');
    await assert.rejects(publish(), APPROVAL_NEEDED);
    await approveNewest();
    await saveDraft('changed afterwards');
    await assert.rejects(publish(), APPROVAL_NEEDED);
    await approveNewest();
    const saving = saveDraft('at the same moment').catch(() => {});
    await Promise.all([saving, publish().catch(() => {})]);
    assert.notEqual((await readRuleNames()).published, 'at the same moment');
  });

  it('requests are shown to those who could approve them', async () => {
    const viewer = { actor: 'operator/carl', permittedActions: ['export-private-key'] as const };
    assert.deepEqual(await approvals.list({ ...viewer, canViewAll: false }), []);
    assert.ok((await approvals.list({ ...viewer, canViewAll: true })).every((row) => !row.mayApprove));
  });

  it('one operator cannot admit a gateway while key exports need approval, but can admit a witness', async () => {
    for (const id of ['carl', 'cora']) await gateway.addOperator(id, 'ca-operator');
    await approvals.setPolicy(
      { acts: ['export-private-key', 'publish-rules', 'release-held-mail'] },
      gateway.asActor('cli'),
    );
    const cluster = { createToken: async () => assert.fail('the token is made') };
    const service = clusterService({ ...gateway.parts, cluster, peerProxy: {} } as never);
    await assert.rejects(service.token({ role: 'voter' }, gateway.asActor('paul')), APPROVAL_NEEDED);
    await assert.rejects(service.token({ role: 'witness' }, gateway.asActor('paul')), /the token is made/);
    await approveNewest();
    await assert.rejects(service.token({ role: 'voter' }, gateway.asActor('paul')), /the token is made/);
  });

  it('quarantined messages are released with one approval for exactly those messages, and bounced without one', async () => {
    const performed: string[] = [];
    const fakeQueue: Pick<QueueService, 'act' | 'actOnMany'> = {
      act: async ({ action, id }) => void performed.push(`${action} ${id}`),
      actOnMany: async ({ action, ids }) =>
        ids.map((id) => ({ id, problem: performed.push(`${action} ${id}`) ? null : '' })),
    };
    const queue = withReleaseApproval(fakeQueue as QueueService, gateway.parts);
    const actOnMany = (action: 'release' | 'skip-rule', ...ids: string[]) =>
      queue.actOnMany({ location: 'quarantine', action, ids, text: '' }, gateway.asActor('paul'));
    await queue.act({ location: 'quarantine', action: 'bounce', id: 'c' }, gateway.asActor('paul'));
    await assert.rejects(actOnMany('release', 'a', 'b'), APPROVAL_NEEDED);
    await approveNewest();
    await assert.rejects(actOnMany('skip-rule', 'a', 'b'), APPROVAL_NEEDED);
    await assert.rejects(
      queue.act({ location: 'quarantine', action: 'release', id: 'd' }, gateway.asActor('paul')),
      APPROVAL_NEEDED,
    );
    await actOnMany('release', 'b', 'a');
    assert.deepEqual(performed, ['bounce c', 'release b', 'release a']);
  });
});

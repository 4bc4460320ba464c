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
const NEEDED = { code: 'needs-consent' };

let stage: RealParts;
let policy: PolicyService;
let approvals: ApprovalsService;

before(async () => {
  stage = await realParts();
  policy = policyService(stage.parts, { run: () => assert.fail('nothing is tried here') });
  approvals = createApprovalsService(stage.parts, ACCESS_RULES);
  for (const id of ['paul', 'pia']) await stage.addOperator(id, 'policy-operator', 'network-operator');
});
after(() => stage?.stop());

const createRuleSet = (name: string): RuleSet => ({
  ...DEFAULT_RULE_SET,
  rules: [{ ...DEFAULT_RULE_SET.rules[0]!, name }],
});
const currentVersion = async () => ({ version: (await policy.state()).version });
const draft = async (name: string) =>
  policy.saveDraft({ book: createRuleSet(name), ...(await currentVersion()) }, stage.asActor('paul'));
const publish = async () => policy.publish(await currentVersion(), stage.asActor('paul'));
const schedule = async (fromMs: number | null) =>
  policy.schedule({ ...(await currentVersion()), fromMs }, stage.asActor('paul', 'new year'));
async function names(): Promise<(string | undefined)[]> {
  await awaitReadModels(stage.parts);
  const { published, draft: saved } = await policy.state();
  return [published?.book.rules[0]?.name, saved?.book.rules[0]?.name];
}
async function approveNewest(): Promise<void> {
  const [row] = await approvals.list({
    actor: 'operator/pia',
    permittedActions: APPROVABLE_ACTIONS,
    canViewAll: false,
  });
  await approvals.decide(
    { id: row!.id, decision: 'approve', permittedActions: APPROVABLE_ACTIONS },
    stage.asActor('pia'),
  );
}

describe('rules', () => {
  it('can be rolled back, which keeps the draft', async () => {
    await draft('first');
    await publish();
    await assert.rejects(
      policy.undo(await currentVersion(), stage.asActor('paul')),
      /no earlier published rule set/,
    );
    await draft('second');
    await publish();
    await draft('third');
    assert.equal((await policy.before({}))?.rules[0]?.name, 'first');
    await policy.undo(await currentVersion(), stage.asActor('paul'));
    assert.deepEqual(await names(), ['first', 'third']);
  });

  it('are published at the scheduled time, once, unchanged, and in the name of the operator who scheduled them', async () => {
    await assert.rejects(schedule(stage.parts.nowMs() - 1), /This time is in the past/);
    await schedule(stage.parts.nowMs() + HOUR_MS);
    await assert.rejects(draft('slipped in'), /scheduled for publication/);
    await publishDueDrafts(stage.parts);
    assert.deepEqual(await names(), ['first', 'third']);
    stage.advance(HOUR_MS);
    const { version } = await currentVersion();
    await Promise.all([publishDueDrafts(stage.parts), publishDueDrafts(stage.parts)]); // As two gateways would.
    assert.deepEqual(await names(), ['third', undefined]);
    const { published, version: versionAfter } = await policy.state();
    assert.equal(published?.by, 'operator/paul');
    assert.equal(published?.reason, 'new year');
    assert.equal(versionAfter, version + 1);
  });

  it('remain a draft if the schedule is cancelled', async () => {
    await draft('fourth');
    await schedule(stage.parts.nowMs() + HOUR_MS);
    await schedule(null);
    stage.advance(2 * HOUR_MS);
    await publishDueDrafts(stage.parts);
    assert.deepEqual(await names(), ['third', 'fourth']);
  });
});

describe('with four-eyes approval', () => {
  before(() => approvals.setPolicy({ acts: ['publish-rules', 'release-held-mail'] }, stage.asActor('paul')));

  it('no procedure lets one operator publish rules', async () => {
    await assert.rejects(publish(), NEEDED);
    await assert.rejects(schedule(stage.parts.nowMs() + HOUR_MS), NEEDED);
    await assert.rejects(policy.undo(await currentVersion(), stage.asActor('paul')), NEEDED);
    assert.deepEqual(await names(), ['third', 'fourth']);
  });

  it('each request to publish shows the rules before and after', async () => {
    await awaitReadModels(stage.parts);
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
    await draft('fifth');
    await assert.rejects(publish(), NEEDED);
    await approveNewest();
    await draft('changed afterwards');
    await assert.rejects(publish(), NEEDED);
    await approveNewest();
    const saving = draft('at the same moment').catch(() => {});
    await Promise.all([saving, publish().catch(() => {})]);
    assert.notEqual((await names())[0], 'at the same moment');
  });

  it('requests are shown to those who could approve them', async () => {
    const viewer = { actor: 'operator/carl', permittedActions: ['export-private-key'] as const };
    assert.deepEqual(await approvals.list({ ...viewer, canViewAll: false }), []);
    assert.ok((await approvals.list({ ...viewer, canViewAll: true })).every((row) => !row.mayApprove));
  });

  it('one operator cannot admit a gateway while key exports need approval, but can admit a witness', async () => {
    for (const id of ['carl', 'cora']) await stage.addOperator(id, 'ca-operator');
    await approvals.setPolicy(
      { acts: ['export-private-key', 'publish-rules', 'release-held-mail'] },
      stage.asActor('cli'),
    );
    const cluster = { createToken: async () => assert.fail('the token is made') };
    const port = clusterService({ ...stage.parts, cluster, peerProxy: {} } as never);
    await assert.rejects(port.token({ role: 'voter' }, stage.asActor('paul')), NEEDED);
    await assert.rejects(port.token({ role: 'witness' }, stage.asActor('paul')), /the token is made/);
    await approveNewest();
    await assert.rejects(port.token({ role: 'voter' }, stage.asActor('paul')), /the token is made/);
  });

  it('quarantined messages are released with one approval for exactly those messages, and bounced without one', async () => {
    const done: string[] = [];
    const acting: Pick<QueueService, 'act' | 'actOnMany'> = {
      act: async ({ action, id }) => void done.push(`${action} ${id}`),
      actOnMany: async ({ action, ids }) =>
        ids.map((id) => ({ id, problem: done.push(`${action} ${id}`) ? null : '' })),
    };
    const queue = withReleaseApproval(acting as QueueService, stage.parts);
    const actOnMany = (action: 'release' | 'skip-rule', ...ids: string[]) =>
      queue.actOnMany({ location: 'quarantine', action, ids, text: '' }, stage.asActor('paul'));
    await queue.act({ location: 'quarantine', action: 'bounce', id: 'c' }, stage.asActor('paul'));
    await assert.rejects(actOnMany('release', 'a', 'b'), NEEDED);
    await approveNewest();
    await assert.rejects(actOnMany('skip-rule', 'a', 'b'), NEEDED);
    await assert.rejects(
      queue.act({ location: 'quarantine', action: 'release', id: 'd' }, stage.asActor('paul')),
      NEEDED,
    );
    await actOnMany('release', 'b', 'a');
    assert.deepEqual(done, ['bounce c', 'release b', 'release a']);
  });
});

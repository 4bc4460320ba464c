/**
 * Puts drafts into force at the time that was chosen for them. Every gateway looks; the first one records it.
 * A draft whose time passed while no change was possible is published as soon as one is.
 */
import { ruleBookDecider, ruleBookStream } from '#domain/policy/rule-book-record.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { execute } from '#node/storage/ledger/execute.ts';

type Deps = Pick<ServiceDeps, 'ledger' | 'models'> & { readonly nowMs: () => number };

export async function publishDue({ ledger, models, nowMs }: Deps): Promise<void> {
  for (const { owner, schedule, version } of [...models.policy.scheduled()]) {
    const atMs = nowMs();
    if (atMs < schedule.fromMs) continue;
    const stream = ruleBookStream(owner);
    const meta = { requestId: `due|${stream}|${version}`, actor: schedule.by, reason: schedule.reason, atMs };
    await execute(ledger, ruleBookDecider, stream, { type: 'PublishRuleBookWhenDue', at: atMs }, meta);
  }
}

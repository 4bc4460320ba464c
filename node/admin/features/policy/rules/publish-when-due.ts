/**
 * Puts drafts into force at the time that was chosen for them. Every gateway looks; the first one records it.
 * A draft whose time passed while no change was possible is published as soon as one is.
 */
import { ruleBookDecider, ruleBookStream } from '#domain/policy/rule-book-record.ts';
import type { PortParts } from '#node/admin/server/api/port-parts.ts';
import { execute } from '#node/storage/ledger/execute.ts';

const POLL_MS = 5_000; // Times are chosen by the minute. Only memory is looked at.

type Parts = Pick<PortParts, 'ledger' | 'models' | 'log'> & { readonly nowMs: () => number };

export async function publishDue({ ledger, models, nowMs }: Parts): Promise<void> {
  for (const { owner, schedule, version } of [...models.policy.scheduled()]) {
    const atMs = nowMs();
    if (atMs < schedule.fromMs) continue;
    const stream = ruleBookStream(owner);
    const meta = { requestId: `due|${stream}|${version}`, actor: schedule.by, reason: schedule.reason, atMs };
    await execute(ledger, ruleBookDecider, stream, { type: 'PublishRuleBookWhenDue', at: atMs }, meta);
  }
}

/** Gives what stops it. */
export function watchSchedules(parts: Parts): () => void {
  let isLooking = false;
  const timer = setInterval(() => {
    if (isLooking) return;
    isLooking = true;
    publishDue(parts)
      .catch((error: Error) =>
        parts.log.warn({ error: error.message }, 'scheduled rules are not published yet'),
      )
      .finally(() => {
        isLooking = false;
      });
  }, POLL_MS).unref();
  return () => clearInterval(timer);
}

/** Replays the recorded decisions on one message, each with the rule set that was published at the time. */

import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { isErasedPlaceholder } from '#domain/users/erasure/scrub-record.ts';
import { loadRuleSetAt } from '#node/admin/features/policy/rules/policy-service.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { RecordReader } from '#node/history/decisions/record-reader.ts';
import type { ReplayedDecision } from '#node/history/decisions/replay-decision.ts';
import type { AccessRecord } from '#node/history/traces/model/trace-records.ts';
import type { ClusterTraces, QueryGateways } from '#node/history/traces/queries/cluster-traces.ts';
import type { Journal } from '#node/storage/trace/journal.ts';
import { assignToLatest, findRecords } from './find-records.ts';

export interface Replay {
  readonly spoolId: string;
  readonly recipients: readonly (ReplayedDecision & {
    /** The gateway that holds the record; empty on a standalone gateway. */
    readonly gateway: string;
  })[];
  /** Recipients whose decision was not recorded. */
  readonly missing: readonly string[];
  /** Gateways that did not respond, and may hold the missing records. */
  readonly silent: readonly string[];
}

export interface ReplayDeps extends Pick<ServiceDeps, 'ledger'> {
  readonly queryGateways: QueryGateways;
  readonly traces: Pick<ClusterTraces, 'get'>;
  readonly reader: RecordReader;
  readonly journal: Pick<Journal, 'write'>;
}

export async function replayMessage(deps: ReplayDeps, spoolId: string, actor: Actor): Promise<Replay> {
  const { mail } = await deps.traces.get(spoolId);
  if (!mail) throw new AdminRefusal('unknown', 'policy.noMessage');
  if (!mail.decision) throw new AdminRefusal('not-allowed', 'policy.notDecided');
  const allRecipients = mail.decision.recipients.map(({ recipient }) => recipient);
  if ([mail.sender ?? '', ...allRecipients].some(isErasedPlaceholder))
    throw new AdminRefusal('not-allowed', 'policy.recordErased');
  const { records, silent } = await findRecords(mail, deps.queryGateways);
  const access = { event: 'replayed', atMs: actor.atMs, spoolId, by: actor.actor } satisfies AccessRecord;
  deps.journal.write(access);
  const ruleSets = new Map<string, RuleSet>();
  const decisions = [];
  const gateways = new Map<string, string>();
  for (const { record, positions, gateway, recipients } of assignToLatest(records)) {
    const traced = mail.decision.recipients.filter(({ recipient }) => recipients.includes(recipient));
    if (traced.length === 0) continue;
    for (const position of positions)
      if (!ruleSets.has(position)) ruleSets.set(position, await loadRuleSetAt(deps.ledger, position));
    for (const { recipient } of traced) gateways.set(recipient, gateway);
    decisions.push({ record, traced });
  }
  const replayed = decisions.length === 0 ? [] : await deps.reader.run('replay', { ruleSets, decisions });
  return {
    spoolId,
    recipients: replayed.map((decision) => ({
      ...decision,
      gateway: gateways.get(decision.recipient) ?? '',
    })),
    missing: allRecipients.filter(
      (recipient) => !replayed.some((decision) => decision.recipient === recipient),
    ),
    silent,
  };
}

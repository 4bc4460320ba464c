/**
 * Replays decisions, counts them by rule and tests the draft against past messages, using all gateways' decision records and the rule sets
 * in the event log.
 */

import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { RuleSetOwner } from '#node/admin/features/policy/rules/policy-types.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { requireKnownOrganisation } from '#node/admin/server/api/known-organisation.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { normaliseValue } from '#node/history/traces/model/trace-terms.ts';
import { loadClusterHits, type RuleHits, summariseRuleHits } from './cluster-hits.ts';
import { type DraftComparison, mergeDraftResults } from './draft-comparison.ts';
import { type ReplayDeps, replayMessage } from './replay-message.ts';

const HITS_DAYS = 7;
const COMPARE_TIMEOUT_MS = 60_000;

export const unreadableRecordsError = (detail: string): AdminRefusal =>
  new AdminRefusal('unavailable', 'policy.recordsUnreadable', { detail });

interface DecisionsDeps extends ReplayDeps, Pick<ServiceDeps, 'models' | 'settings'> {
  readonly nowMs: () => number;
}

export function decisionsService(deps: DecisionsDeps) {
  const { policy } = deps.models;
  const resolveOwner = ({ organisation }: RuleSetOwner): string | null =>
    organisation === undefined ? null : requireKnownOrganisation(deps.models, organisation);
  return {
    /** The access is recorded in the message's trace. */
    replay: ({ spoolId }: { spoolId: string }, actor: Actor) => replayMessage(deps, spoolId, actor),
    async hits(request: RuleSetOwner): Promise<RuleHits> {
      const owner = resolveOwner(request);
      const sinceMs = deps.nowMs() - HITS_DAYS * DAY_MS;
      const { hits, silent } = await loadClusterHits(deps.queryGateways, sinceMs);
      const counts = hits.filter(({ organisation }) =>
        owner === null ? policy.get(organisation).published === null : organisation === owner,
      );
      const byRule = Map.groupBy(counts, ({ rule }) => rule);
      const rules = (policy.get(owner).published ?? policy.published)?.book.rules ?? [];
      return {
        sinceMs,
        rules: rules.map(({ name }) => summariseRuleHits(name, byRule.get(normaliseValue(name)) ?? [])),
        silent,
      };
    },
    async compare(request: RuleSetOwner & { mailsMax: number; days: number }): Promise<DraftComparison> {
      const { mailsMax, days } = request;
      const owner = resolveOwner(request);
      const { published, draft, version } = policy.get(owner);
      if (!draft) throw new AdminRefusal('unknown', 'policy.noDraft');
      if (!published && !policy.published) throw new AdminRefusal('unknown', 'policy.notPublished');
      const sinceMs = deps.nowMs() - days * DAY_MS;
      const responses = await deps.queryGateways(
        { ask: 'try-draft', ...(owner !== null && { organisation: owner }), version, mailsMax, sinceMs },
        COMPARE_TIMEOUT_MS,
      );
      const results = responses.map(({ name, sources }) => ({ name, result: sources?.[0]?.tried }));
      const gatewayResults = results.flatMap(({ result }) => result ?? []);
      return {
        ...mergeDraftResults(gatewayResults, mailsMax),
        silent: results.filter(({ result }) => !result).map(({ name }) => name),
        keptDays: deps.settings.protect.decisionsKeptDays,
      };
    },
  };
}

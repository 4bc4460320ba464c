/** The draft rule sets with content conditions, which the workers evaluate for the decision records. */

import { flattenConditions } from '#domain/policy/conditions/condition.ts';
import { isEnabled } from '#domain/policy/rules/rule.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { MainPort } from '#node/mail/pipeline/contracts/requests.ts';
import type { Request, Result } from '#node/platform/ipc/port.ts';
import type { PolicyProjection } from '#projections/policy.ts';

const cache = new WeakMap<RuleSet, boolean>();

/** Cached, because scanning a large rule set is slow. */
export function hasContentConditions(ruleSet: RuleSet): boolean {
  const result =
    cache.get(ruleSet) ??
    ruleSet.rules.some(
      (rule) => isEnabled(rule) && flattenConditions(rule.when).some((condition) => 'content' in condition),
    );
  cache.set(ruleSet, result);
  return result;
}

/** The organisation's own draft, and the shared one while the shared rules apply to it. */
export function listContentDrafts(
  policy: PolicyProjection,
  { organisation, cachedDrafts }: Request<MainPort['contentDrafts']>,
): Result<MainPort['contentDrafts']> {
  const owners = policy.get(organisation).published ? [organisation] : [organisation, null];
  return owners.flatMap((owner): Result<MainPort['contentDrafts']> => {
    const { draft, version } = policy.get(owner);
    if (!draft || !hasContentConditions(draft.book)) return [];
    const isCached = cachedDrafts.some((cached) => cached.owner === owner && cached.version === version);
    return [{ owner, version, ruleSet: isCached ? undefined : draft.book }];
  });
}

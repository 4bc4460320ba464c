/** The draft rule sets with conditions on content, whose searches the workers make for the decision records. */

import { singleConditionsIn } from '#domain/policy/condition.ts';
import { isEnabled } from '#domain/policy/rule.ts';
import type { RuleSet } from '#domain/policy/rule-set.ts';
import type { Request, Result } from '#node/platform/ipc/port.ts';
import type { PolicyProjection } from '#projections/policy.ts';
import type { MainPort } from '../pipeline/contracts/requests.ts';

const cache = new WeakMap<RuleSet, boolean>();

/** Cached, because scanning a large rule set is slow. */
export function testsContent(book: RuleSet): boolean {
  const known =
    cache.get(book) ??
    book.rules.some((rule) => isEnabled(rule) && singleConditionsIn(rule.when).some((c) => 'content' in c));
  cache.set(book, known);
  return known;
}

/** The organisation's own draft, and the shared one while the shared rules apply to it. */
export function contentDrafts(
  policy: PolicyProjection,
  { organisation, known }: Request<MainPort['contentDrafts']>,
): Result<MainPort['contentDrafts']> {
  const owners = policy.of(organisation).published ? [organisation] : [organisation, null];
  return owners.flatMap((owner) => {
    const { draft, version } = policy.of(owner);
    if (!draft || !testsContent(draft.book)) return [];
    const isCached = known.some((one) => one.owner === owner && one.version === version);
    return [{ owner, version, ...(!isCached && { book: draft.book }) }];
  });
}

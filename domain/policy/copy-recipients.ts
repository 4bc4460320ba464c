/** The addresses to which a rule set sends copies, forwarded messages or alerts. */
import type { RuleSet } from './rule-set.ts';

/** Distinct addresses, as written in the rule set. */
export function copyRecipients(ruleSet: RuleSet): string[] {
  const found = ruleSet.rules
    .flatMap(({ passes }) => passes)
    .flatMap(({ deliverTo, actions }) => [
      ...(deliverTo === undefined ? [] : [deliverTo]),
      ...actions.flatMap((action) => (action.do === 'forward' || action.do === 'alert' ? action.to : [])),
    ]);
  return [...new Set(found)];
}

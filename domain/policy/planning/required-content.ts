/** Determines which searches of the content a recipient's decision depends on. No others are made. Pure. */

import type { ContentSearch } from '../conditions/content-condition.ts';
import { getDirection, type MailFacts, type RecipientFacts } from '../facts.ts';
import { evaluateRule, findCandidateRules } from '../rules/candidate-rules.ts';
import type { CompiledRuleSet } from '../rules/compile.ts';
import { withKeysAssumed } from './failed-lookups.ts';
import { reachedMonitors } from './monitor-rules.ts';
import { asDelegate } from './plan-delegates.ts';
import { reachedPrecautions } from './plan-precaution.ts';
import { planByRules } from './plan-uncertain.ts';
import { leavesUnencrypted, omitCommands, variantsToLookUp } from './variants.ts';

type SearchFinder = (
  ruleSet: CompiledRuleSet,
  mail: MailFacts,
  recipient: RecipientFacts,
  overriddenRules: readonly string[],
) => ContentSearch[];

const filterMissing = (searches: readonly ContentSearch[], { content }: RecipientFacts): ContentSearch[] =>
  searches.filter(({ key }) => !content?.[key]);

/** The searches that are still missing, for every variant of the facts that `decide` evaluates. */
export const requiredSearches: SearchFinder = (ruleSet, mail, recipient, overriddenRules) => [
  ...variantsToLookUp(mail).flatMap((variant) =>
    missingSearches(ruleSet, variant, recipient, overriddenRules),
  ),
  ...reachedPrecautions({ ruleSet, mail, recipient, overrides: overriddenRules }).flatMap((rule) =>
    filterMissing(evaluateRule(ruleSet, rule, mail, recipient).undecidedSearches, recipient),
  ),
  // The history is looked up later, so it cannot rule out a search.
  ...(getDirection(mail.zone, recipient.isOurs) === 'outgoing' ? ruleSet.questions : []).flatMap(
    ({ searches }) => filterMissing(searches, recipient),
  ),
];

const missingSearches: SearchFinder = (ruleSet, mail, recipient, overriddenRules) => {
  if (!ruleSet.testsContent || getDirection(mail.zone, recipient.isOurs) === 'relay') return [];
  return recipientVariants(recipient).flatMap((facts) => {
    const searchesFor = (variant: MailFacts): ContentSearch[] =>
      filterMissing(findCandidateRules(ruleSet, variant, facts, overriddenRules).undecidedSearches, facts);
    const searches = searchesFor(mail);
    // A command that would remove protection is ignored (variants.ts).
    const context = { ruleSet, mail, recipient: facts, overrides: overriddenRules };
    const mayIgnoreCommands =
      mail.commands.size > 0 &&
      !ruleSet.source.commandsMayUnprotect &&
      (searches.length > 0 || leavesUnencrypted(planByRules(context), context));
    return mayIgnoreCommands ? [...new Set([...searches, ...searchesFor(omitCommands(mail))])] : searches;
  });
};

/** The recipient's facts as they are and with keys assumed, each followed by the facts of the delegates. */
function recipientVariants(recipient: RecipientFacts): RecipientFacts[] {
  const { failedLookups, absent } = recipient;
  const variants = failedLookups || absent ? [recipient, withKeysAssumed(recipient)] : [recipient];
  return variants.flatMap((variant) => {
    const delegates = variant.absent?.readers ?? [];
    return [variant, ...delegates.map((delegate) => asDelegate(variant, delegate))];
  });
}

/** The missing searches of the monitor rules before `decidedBy`, the rule that applies. */
export const monitorSearches = (
  ruleSet: CompiledRuleSet,
  mail: MailFacts,
  recipient: RecipientFacts,
  decidedBy: string | null,
): ContentSearch[] =>
  getDirection(mail.zone, recipient.isOurs) === 'relay'
    ? []
    : reachedMonitors(ruleSet, decidedBy).flatMap((monitor) =>
        filterMissing(evaluateRule(ruleSet, monitor, mail, recipient).undecidedSearches, recipient),
      );

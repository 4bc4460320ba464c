/**
 * Finds the rules that might apply when directory data for the sender or a recipient is incomplete, or when a message
 * has content that has not been or cannot be inspected. Pure.
 *
 * Conditions on such facts are three-valued (rule-evaluator.ts). A rule that the message asks for is combined with each
 * candidate after it (combine-rules.ts).
 */

import { TERMINAL_ACTIONS } from '../actions.ts';
import { hasUnknownFiles } from '../conditions/attachment-condition.ts';
import type { PartialMatch } from '../conditions/condition-kind.ts';
import type { ContentSearch } from '../conditions/content-condition.ts';
import type { Party } from '../conditions/directory-conditions.ts';
import type { MailFacts, RecipientFacts } from '../facts.ts';
import { OVERRIDES } from '../overrides.ts';
import { chooseRule, isSkipped } from './choose-rule.ts';
import { combineRules } from './combine-rules.ts';
import type { CompiledRule, CompiledRuleSet } from './compile.ts';
import { needsDecryptedTypes } from './detected-types.ts';
import { getEvaluator } from './rule-evaluator.ts';
import { createRuleFilter } from './rule-filter.ts';

export interface CandidateRules {
  /** In rule set order. Unless `hasDefiniteMatch` is set, it is also possible that no rule applies. */
  readonly rules: readonly CompiledRule[];
  readonly hasDefiniteMatch: boolean;
  /** The position of the rule at which evaluation ends, or Infinity. */
  readonly lastPosition: number;
  /** The parties whose directory data would settle the result. */
  readonly unknownParties: ReadonlySet<Party>;
  /** The searches that have not been made, or whose unreadable content is left to an operator. */
  readonly undecidedSearches: readonly ContentSearch[];
}

/**
 * The first matching rule, or null if there is none. That decides for nearly all messages, unless rules test content.
 * Returns `undecided` if the decision needs `findCandidateRules`.
 */
export function findDecidingRule(
  ruleSet: CompiledRuleSet,
  mail: MailFacts,
  recipient: RecipientFacts,
  overriddenRules: readonly string[],
): CompiledRule | null | 'undecided' {
  if (hasUnknownFacts(ruleSet, mail, recipient)) return 'undecided';
  const first = chooseRule(ruleSet, mail, recipient, overriddenRules);
  return first && isRequestedByMessage(first, mail, recipient) ? 'undecided' : first;
}

/** Whether the message asks for the rule's protection, for example with a subject command. */
const isRequestedByMessage = (
  { requests }: CompiledRule,
  mail: MailFacts,
  recipient: RecipientFacts,
): boolean =>
  mail.zone === 'inside' && !mail.isFirstMatchOnly && requests.some((test) => test(mail, recipient));

const hasUnknownFacts = (ruleSet: CompiledRuleSet, mail: MailFacts, recipient: RecipientFacts): boolean =>
  ruleSet.testsContent ||
  Boolean((recipient.senderPerson ?? mail.senderPerson)?.unknown ?? recipient.person?.unknown) ||
  hasUnknownFiles(mail, recipient) ||
  needsDecryptedTypes(ruleSet.source, mail, recipient);

export function findCandidateRules(
  ruleSet: CompiledRuleSet,
  mail: MailFacts,
  recipient: RecipientFacts,
  overriddenRules: readonly string[],
  { isBeforeAuthentication = false } = {},
): CandidateRules {
  const unknownParties = new Set<Party>();
  const rules: CompiledRule[] = [];
  const undecidedSearches: ContentSearch[] = [];
  /** The combination of the requested rules that certainly match. */
  let requested: CompiledRule | undefined;
  const possiblyRequested: CompiledRule[] = [];
  const filterRules = isBeforeAuthentication ? preAuthenticationFilter : ruleFilter;
  const decidingRule = filterRules(ruleSet.rules, mail, recipient, (rule, facts) => {
    if (isSkipped(rule.rule, overriddenRules)) return 'continue';
    const ruleSearches: ContentSearch[] = [];
    const evaluate = getEvaluator(ruleSet, rule);
    const result = evaluate({
      mail,
      recipient: facts,
      unknownParties,
      undecidedSearches: ruleSearches,
      isBeforeAuthentication,
    });
    if (result === 'never') return 'never';
    const isReleased = isReleasedByOperator(rule, ruleSearches, facts, overriddenRules);
    if (result === 'perhaps' && unknownParties.size === 0 && isReleased) return 'continue';
    undecidedSearches.push(...ruleSearches);
    const combined = requested ? combineRules(requested, rule) : rule;
    const isRequested = isRequestedByMessage(rule, mail, facts);
    rules.push(...possiblyRequested.map((earlier) => combineRules(earlier, rule)));
    if (result === 'perhaps') {
      // An operator overrides the uncertain match by this rule's name.
      rules.push({ ...combined, searches: rule.searches, rule: { ...combined.rule, name: rule.rule.name } });
      if (isRequested) possiblyRequested.push(combined);
    } else if (isRequested) requested = combined;
    else rules.push(combined);
    return result === 'always' && !isRequested ? 'stop' : 'continue';
  });
  if (!decidingRule && requested) rules.push(requested);
  return {
    rules,
    hasDefiniteMatch: decidingRule !== null || requested !== undefined,
    lastPosition: decidingRule?.position ?? Infinity,
    unknownParties,
    undecidedSearches,
  };
}

/** Whether an operator has released the message from the quarantine that an uncertain match of this rule caused. */
function isReleasedByOperator(
  rule: CompiledRule,
  undecidedSearches: readonly ContentSearch[],
  recipient: RecipientFacts,
  overriddenRules: readonly string[],
): boolean {
  if (undecidedSearches.length === 0) return overriddenRules.includes(rule.rule.name);
  return (
    overriddenRules.includes(OVERRIDES.unreadable) &&
    stopsMessage(rule) &&
    undecidedSearches.every(({ key }) => recipient.content?.[key])
  );
}

const stopsMessage = ({ rule }: CompiledRule): boolean =>
  rule.passes.some(({ actions }) => actions.some((action) => TERMINAL_ACTIONS.includes(action.do)));

/** Evaluates one rule on its own. The other fields of the result are as in `CandidateRules`. */
export function evaluateRule(
  ruleSet: CompiledRuleSet,
  rule: CompiledRule,
  mail: MailFacts,
  recipient: RecipientFacts,
  { isBeforeAuthentication = false } = {},
): Pick<CandidateRules, 'unknownParties' | 'undecidedSearches'> & { readonly match: PartialMatch } {
  const unknownParties = new Set<Party>();
  const undecidedSearches: ContentSearch[] = [];
  const evaluate = getEvaluator(ruleSet, rule);
  return {
    match: evaluate({ mail, recipient, unknownParties, undecidedSearches, isBeforeAuthentication }),
    unknownParties,
    undecidedSearches,
  };
}

const ruleFilter = createRuleFilter<CompiledRule>();
const preAuthenticationFilter = createRuleFilter<CompiledRule>();

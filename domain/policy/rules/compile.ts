/** Compiles a rule set into one function per rule, so that decisions involve no parsing: 1,000 rules take about a millisecond. */

import { compileCondition, flattenConditions } from '../conditions/condition.ts';
import type { Test } from '../conditions/condition-kind.ts';
import { type ContentSearch, getContentTest } from '../conditions/content-condition.ts';
import { compileEvidence, type FindEvidence } from '../conditions/content-evidence.ts';
import { type ExemptionKind, exemptionKind } from '../conditions/exemption-clauses.ts';
import { compileOperand } from '../conditions/named-lists.ts';
import { conjuncts } from '../conditions/rule-overlap.ts';
import { compileDefinitions, type Definitions } from '../conditions/rule-set-definitions.ts';
import { confidentialConditions, effectiveCondition, requestConditions } from './protection-requests.ts';
import { isDeciding, isEnabled, isQuestionRule, type Rule } from './rule.ts';
import { type ActionByName, findActions } from './rule-actions.ts';
import type { RuleSet } from './rule-set.ts';

export interface CompiledRule {
  readonly rule: Rule;
  /** The index among the enabled rules. */
  readonly position: number;
  readonly matches: Test;
  /** Whether the message has a keyword or content for which the rule encrypts. Null if the rule tests for neither. */
  readonly isConfidential: Test | null;
  /** The searches that its content conditions need. */
  readonly searches: readonly ContentSearch[];
  readonly findEvidence: FindEvidence | null;
  /** The tests by which a message asks for this rule's protection (protection-requests.ts). */
  readonly requests: readonly Test[];
  /** For a combination of rules (combine-rules.ts), their names. */
  readonly combinedRules?: readonly string[];
}

interface CompiledExemption {
  readonly kind: ExemptionKind;
  /** The name and position of the rule from which it exempts. */
  readonly rule: string;
  readonly position: number;
  readonly applies: Test;
}

export interface CompiledRuleSet {
  readonly source: RuleSet;
  /** The enabled rules, except precautionary ones, those that ask the sender and those in monitor mode. */
  readonly rules: readonly CompiledRule[];
  readonly monitors: readonly CompiledRule[];
  /** The precautionary rules that are not in monitor mode. */
  readonly precautions: readonly CompiledRule[];
  /** The rules that ask the sender, including those in monitor mode, which are not among `monitors`. */
  readonly questions: readonly CompiledRule[];
  /** The other enabled rules that test the history of a recipient. */
  readonly correspondentRules: readonly CompiledRule[];
  /** The exemptions from `rules` and `precautions`. */
  readonly exemptions: readonly CompiledExemption[];
  /** Whether one of `rules` has a condition on content. */
  readonly testsContent: boolean;
  /** Whether one of `rules` has the condition `protectedConversation`. */
  readonly testsConversation: boolean;
  /** The `proof` actions of `rules`, by rule name. */
  readonly proofActions: ReadonlyMap<string, readonly ActionByName<'proof'>[]>;
  /** Whether this author's encrypted messages start no protected conversation. */
  readonly isConversationException: (address: string) => boolean;
}

/** The rule set must have passed `parseRuleSet`. */
export function compileRuleSet(source: RuleSet): CompiledRuleSet {
  const definitions = compileDefinitions(source);
  const enabled = source.rules
    .filter(isEnabled)
    .map((rule, position) => compileRule(rule, position, source, definitions));
  const rules = enabled.filter(({ rule }) => isDeciding(rule));
  const { questions = [], others = [] } = Object.groupBy(enabled, ({ rule }) =>
    isQuestionRule(rule) ? 'questions' : 'others',
  );
  const monitors = others.filter(({ rule }) => rule.monitor);
  const isConversationException = compileOperand(
    source.conversationExceptions ?? [],
    'address',
    definitions.lists,
  );
  return {
    source,
    rules,
    monitors,
    precautions: enabled.filter(({ rule }) => rule.precautionary && !rule.monitor),
    questions,
    correspondentRules: others.filter(({ rule }) => testsCorrespondent(rule)),
    exemptions: others.flatMap((rule) => (rule.rule.monitor ? [] : compileExemptions(rule, definitions))),
    proofActions: new Map(rules.map(({ rule }) => [rule.name, findActions(rule.passes, 'proof')])),
    isConversationException,
    testsConversation: rules.some(({ rule }) => testsConversation(rule)),
    testsContent: rules.some(({ searches }) => searches.length > 0),
  };
}

function compileRule(rule: Rule, position: number, source: RuleSet, definitions: Definitions): CompiledRule {
  return {
    rule,
    position,
    matches: compileCondition(effectiveCondition(rule), definitions),
    isConfidential: compileConfidentialTest(rule, definitions),
    searches: flattenConditions(rule.when).flatMap((condition) =>
      'content' in condition ? [getContentTest(condition.content, definitions).search] : [],
    ),
    findEvidence: compileEvidence(rule.when, definitions),
    requests: requestConditions(rule, source).map((request) => compileCondition(request, definitions)),
  };
}

function compileExemptions({ rule, position }: CompiledRule, definitions: Definitions): CompiledExemption[] {
  return conjuncts(rule.when).flatMap((part, index) => {
    const kind = exemptionKind(part);
    if (!kind) return [];
    const overridden = conjuncts(effectiveCondition(rule))[index]!;
    return { kind, rule: rule.name, position, applies: compileCondition({ not: overridden }, definitions) };
  });
}

export const testsConversation = ({ when }: Rule): boolean =>
  flattenConditions(when).some((single) => 'protectedConversation' in single);

export const needsCorrespondents = (rule: Rule): boolean =>
  isEnabled(rule) && (isQuestionRule(rule) || testsCorrespondent(rule));

const testsCorrespondent = ({ when }: Rule): boolean =>
  flattenConditions(when).some((single) => 'firstContact' in single || 'lookAlike' in single);

function compileConfidentialTest(rule: Rule, definitions: Definitions): Test | null {
  // A reply inherits the marks of its conversation, and does not start one.
  const conditions = confidentialConditions(rule).filter(
    (condition) => !('protectedConversation' in condition),
  );
  return conditions.length === 0 ? null : compileCondition({ any: conditions }, definitions);
}

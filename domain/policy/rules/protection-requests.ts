/**
 * Recognises the rules that protect a message because the message asks for it. Such a rule does not end the evaluation:
 * it is combined with the next rule that matches (combine-rules.ts), so a request never reduces protection. Pure.
 */
import type { Condition, SingleCondition } from '../conditions/condition.ts';
import { isQuestionRule, type Rule } from './rule.ts';
import { deliversToRecipient, recipientAction } from './rule-actions.ts';
import type { RuleSet } from './rule-set.ts';

const REQUEST_KINDS = ['command', 'subjectContains', 'header', 'sensitivity', 'label', 'priority'];

/** These fields say what kind of message it is. Rules test them to make exceptions. */
const DESCRIPTIVE_FIELD =
  /^(?:auto-submitted|precedence|list-.*|content-.*|x-auto-response-suppress|x-mailer|user-agent|from|sender|to|cc|received)$/i;

function isRequest(condition: SingleCondition): boolean {
  if ('header' in condition) return !DESCRIPTIVE_FIELD.test(condition.header.name);
  if ('protectedConversation' in condition) return condition.protectedConversation;
  return REQUEST_KINDS.some((kind) => kind in condition);
}

/** Leaves out the conditions that are negated. */
function affirmedConditions(condition: Condition, isNegated = false): SingleCondition[] {
  if ('all' in condition) return condition.all.flatMap((member) => affirmedConditions(member, isNegated));
  if ('any' in condition) return condition.any.flatMap((member) => affirmedConditions(member, isNegated));
  if ('not' in condition) return affirmedConditions(condition.not, !isNegated);
  return isNegated ? [] : [condition];
}

export const findRequests = (condition: Condition): SingleCondition[] =>
  affirmedConditions(condition).filter(isRequest);

/** The conditions by which the rule encrypts a message for its content, rather than for its addresses. */
export function confidentialConditions(rule: Rule): SingleCondition[] {
  if (rule.precautionary || !recipientAction(rule, 'encrypt')) return [];
  return affirmedConditions(rule.when).filter(
    (condition) => isRequest(condition) || 'content' in condition || 'attachment' in condition,
  );
}

/** The conditions of the rule by which a message asks for protection. Empty if the rule is of another kind. */
export function requestConditions(
  rule: Rule,
  { commandsMayUnprotect }: Pick<RuleSet, 'commandsMayUnprotect'>,
): SingleCondition[] {
  if (!deliversToRecipient(rule)) return [];
  const encrypt = recipientAction(rule, 'encrypt');
  if (encrypt && encrypt.otherwise !== 'clear') return findRequests(rule.when);
  // A rule that does not encrypt is usually an exemption, which commands cannot give unless the rule set allows it.
  return findRequests(rule.when).filter((condition) =>
    'command' in condition ? !commandsMayUnprotect : encrypt !== undefined,
  );
}

/** Whether the rule can match only a message that asks for protection. */
export const appliesOnlyOnRequest = (rule: Rule, ruleSet: RuleSet): boolean =>
  needsRequest(rule.when, requestConditions(rule, ruleSet));

/** Whether the condition can hold only if one of `requests`, which are parts of it, does. */
export function needsRequest(condition: Condition, requests: readonly Condition[]): boolean {
  if ('all' in condition) return condition.all.some((member) => needsRequest(member, requests));
  if ('any' in condition) return condition.any.every((member) => needsRequest(member, requests));
  return requests.includes(condition);
}

/** The rule's condition as it is evaluated. */
export const effectiveCondition = (rule: Rule): Condition =>
  isQuestionRule(rule) ? withFirmExemptions(rule.when) : withOverriddenExemptions(rule.when);

/** A request for protection overrides an exemption from encryption, but not one from being asked about recipients. */
function withFirmExemptions(condition: Condition): Condition {
  if ('all' in condition) return { all: condition.all.map(withFirmExemptions) };
  if ('any' in condition) return { any: condition.any.map(withFirmExemptions) };
  if ('exceptSender' in condition) return { not: { sender: condition.exceptSender } };
  return 'exceptRecipient' in condition ? { not: { recipient: condition.exceptRecipient } } : condition;
}

/**
 * A keyword or label that the condition tests overrides its exemptions. Those yield to commands and
 * conversations by themselves.
 */
function withOverriddenExemptions(when: Condition): Condition {
  const requests = findRequests(when).filter(
    (request) => !('command' in request || 'protectedConversation' in request),
  );
  const override = (condition: Condition): Condition => {
    if ('all' in condition) return { all: condition.all.map(override) };
    if ('any' in condition) return { any: condition.any.map(override) };
    const isExemption = 'exceptSender' in condition || 'exceptRecipient' in condition;
    return isExemption ? { any: [condition, ...requests] } : condition;
  };
  return requests.length > 0 ? override(when) : when;
}

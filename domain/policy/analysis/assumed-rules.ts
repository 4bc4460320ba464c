/**
 * Variants of a rule set for a message of which only the addresses and the subject are known. Each replaces the
 * conditions on anything else with an assumption, so the planner can evaluate it like any other. Pure.
 */

import { memoised } from '#domain/kernel/memoised.ts';
import { type Condition, flattenConditions, type SingleCondition } from '../conditions/condition.ts';
import type { NamedLists } from '../conditions/named-lists.ts';
import { partialMatch } from '../conditions/partial-match.ts';
import { compileDefinitions } from '../conditions/rule-set-definitions.ts';
import { type CompiledRule, type CompiledRuleSet, compileRuleSet } from '../rules/compile.ts';
import { effectiveCondition, requestConditions } from '../rules/protection-requests.ts';

/** Any other kind is unknown, including one that is added later. The caller varies keys and conversations itself. */
const KNOWN_KINDS: ReadonlySet<string> = new Set([
  'always',
  'direction',
  'sender',
  'recipient',
  'exceptSender',
  'exceptRecipient',
  'senderIsOurs',
  'enrolled',
  'group',
  'attribute',
  'possible',
  'pdfPassword',
  'webmailAccount',
  'subjectContains',
  'command',
  'protectedConversation',
  'firstContact',
  'lookAlike',
  'visibleRecipientsOver',
  // A message that a user writes in a mail client, and does not protect there, matches none of these.
  'nullSender',
  'isBounce',
  'isCalendar',
  'isEncrypted',
  'isSigned',
  'spf',
  'dkim',
  'dmarc',
]);

const isUnknown = (condition: SingleCondition): boolean =>
  Object.keys(condition).some((kind) => !KNOWN_KINDS.has(kind));

/** Settles each unknown condition in favour of a match, or against it. */
function assume(condition: Condition, favoursMatch: boolean): Condition {
  if ('all' in condition) return { all: condition.all.map((member) => assume(member, favoursMatch)) };
  if ('any' in condition) return { any: condition.any.map((member) => assume(member, favoursMatch)) };
  if ('not' in condition) return { not: assume(condition.not, !favoursMatch) };
  if (!isUnknown(condition)) return condition;
  return favoursMatch ? { always: true } : { not: { always: true } };
}

export interface AssumedRules {
  /** No rule matches because of an unknown fact. */
  readonly ordinary: CompiledRuleSet;
  /** The "open" rules, which test an unknown fact, each assuming that the fact has the value that makes it match. */
  readonly openRules: readonly CompiledRule[];
  /** Like `ordinary`, but unknown facts make the rules that ask the sender match. Absent if none of those tests one. */
  readonly asking?: CompiledRuleSet | undefined;
  readonly lists: NamedLists;
}

const cache = new WeakMap<CompiledRuleSet, AssumedRules>();

export function getAssumedRules(ruleSet: CompiledRuleSet): AssumedRules {
  return memoised(cache, ruleSet, () => assumeRules(ruleSet));
}

function assumeRules({ source, rules, questions }: CompiledRuleSet): AssumedRules {
  const compile = ({ favoursMatch }: { favoursMatch: boolean }): CompiledRuleSet =>
    compileRuleSet({
      ...source,
      rules: [...rules, ...questions].map(({ rule }) => ({
        ...rule,
        when: assume(effectiveCondition(rule), favoursMatch),
      })),
    });
  const favoured = compile({ favoursMatch: true });
  const openRules = favoured.rules.flatMap((assumed, index) => {
    const { rule } = rules[index]!;
    if (!flattenConditions(rule.when).some(isUnknown)) return [];
    // A label, for example, still asks for protection, so its rule is combined with the next one.
    return requestConditions(rule, source).some(isUnknown) ? { ...assumed, requests: [() => true] } : assumed;
  });
  const ordinary = compile({ favoursMatch: false });
  const hasOpenQuestion = questions.some(({ rule }) => flattenConditions(rule.when).some(isUnknown));
  const asking = hasOpenQuestion ? { ...ordinary, questions: favoured.questions } : undefined;
  return { ordinary, openRules, asking, lists: compileDefinitions(source).lists };
}

/** The open rules that may apply to one of these external addresses. */
export const findOpenRules = (
  { openRules, lists }: AssumedRules,
  addresses: readonly string[],
): CompiledRule[] =>
  openRules.filter(({ rule }) =>
    addresses.some(
      (address) =>
        partialMatch(rule.when, { direction: 'outgoing', recipient: { address, lists } }) !== 'never',
    ),
  );

/** The ordinary rule set, with one of the open rules in the place of its counterpart. It asks the sender whenever it may. */
export const withOpenRule = ({ ordinary, asking }: AssumedRules, rule: CompiledRule): CompiledRuleSet => ({
  ...(asking ?? ordinary),
  rules: ordinary.rules.with(rule.position, rule),
});

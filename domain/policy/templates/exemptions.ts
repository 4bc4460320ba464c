/**
 * Exempts senders or recipients from rules that encrypt or ask the sender. An exemption is a condition of each of these rules, not a rule of its own,
 * so it cannot take a message past any other rule (docs/development/adr/0038-rule-evaluation.md). Pure.
 */
import { checkAddressPatterns, parseAddressPatterns } from '#domain/formats/patterns/address-pattern.ts';
import { isRegExp } from '#domain/formats/patterns/regexp-pattern.ts';
import { isSameJson } from '#domain/kernel/canonical-json.ts';
import { CARDINALITY, type Pass } from '../actions.ts';
import { encryptsBounces } from '../analysis/weakened-rules.ts';
import { flattenConditions } from '../conditions/condition.ts';
import {
  EXEMPTION_KINDS,
  type ExemptionKind,
  exemptAddresses,
  withCommonExemptions,
  withExemptAddresses,
} from '../conditions/exemption-clauses.ts';
import { compileNamedLists, splitPatterns } from '../conditions/named-lists.ts';
import { partialMatch } from '../conditions/partial-match.ts';
import { isProtective } from '../rules/protection-downgrades.ts';
import { findRequests, needsRequest } from '../rules/protection-requests.ts';
import { isDeciding, isEnabled, isQuestionRule, type Rule } from '../rules/rule.ts';
import { isRecipientPass, recipientAction } from '../rules/rule-actions.ts';
import type { RuleSet } from '../rules/rule-set.ts';
import { matchesAllOutgoing, rulesForOutgoing } from './outgoing-rules.ts';
import { nameLike } from './rule-names.ts';
import { versionedName } from './template-updates.ts';

export interface Exemption {
  readonly kind: ExemptionKind;
  /** Address patterns. */
  readonly addresses: readonly string[];
  /** The names of the rules from which they are exempt. */
  readonly rules: readonly string[];
}

export interface ExemptableRule {
  readonly name: string;
  /** No outgoing mail passes it or leaves unencrypted before it, so an exemption from other rules sends nothing unencrypted. */
  readonly encryptsAll: boolean;
  readonly isMonitor: boolean;
  readonly testsContent: boolean;
  /** It asks the sender about doubtful recipients, and encrypts nothing. */
  readonly asksSender: boolean;
}

const REMAINDER_NAME = 'Exempt mail';

/** The enabled rules that encrypt outgoing mail without being asked to, or that ask its sender. */
export function listExemptableRules({ rules }: RuleSet): ExemptableRule[] {
  const catchAll = rulesForOutgoing(rules).every(isProtective) ? rules.find(isCatchAll) : undefined;
  return rules.filter(isExemptable).map((rule) => ({
    name: rule.name,
    encryptsAll: rule === catchAll,
    isMonitor: rule.monitor === true,
    testsContent: flattenConditions(rule.when).some((single) => 'content' in single),
    asksSender: isQuestionRule(rule),
  }));
}

const isExemptable = (rule: Rule): boolean =>
  isEnabled(rule) && (isQuestionRule(rule) || encryptsUnasked(rule));

const encryptsUnasked = (rule: Rule): boolean =>
  recipientAction(rule, 'encrypt') !== undefined &&
  partialMatch(rule.when, { direction: 'outgoing' }) !== 'never' &&
  !needsRequest(rule.when, findRequests(rule.when)) &&
  !encryptsBounces(rule);

const isCatchAll = (rule: Rule): boolean => isDeciding(rule) && matchesAllOutgoing(rule);

/** The first entry that is not an address, a domain, a pattern or a list of the rule set. A word, such as a name, is no domain. */
export function findInvalidAddress(ruleSet: RuleSet, addresses: readonly string[]): string | undefined {
  const lists = compileNamedLists(ruleSet.lists);
  const isPattern = (text: string): boolean =>
    checkAddressPatterns(text, String).length === 0 &&
    parseAddressPatterns(text).every((pattern) => isRegExp(pattern) || /[@.*]/.test(pattern));
  return addresses.find((address) => {
    const { names, inline } = splitPatterns(address, 'address', lists);
    return !names.every((name) => Object.hasOwn(lists.entries, name)) || !inline.every(isPattern);
  });
}

/**
 * Exempts the addresses from exactly these rules, so an empty list of rules ends the exemption. Mail that is exempt from the rule for
 * all outgoing mail needs another rule, named `remainderName`, which is added and removed with the exemption.
 */
export function withExemption(
  ruleSet: RuleSet,
  { kind, addresses, rules: names }: Exemption,
  remainderName = nameLike(ruleSet.rules, REMAINDER_NAME),
): RuleSet {
  const changed = new Set(addresses.map((address) => address.toLowerCase()));
  const rules = ruleSet.rules.map((rule) => {
    const current = exemptAddresses(rule.when, kind);
    const next =
      names.includes(rule.name) && isExemptable(rule)
        ? [...new Set([...current, ...addresses])]
        : current.filter((address) => !changed.has(address.toLowerCase()));
    return isSameJson(current, next) ? rule : { ...rule, when: withExemptAddresses(rule.when, kind, next) };
  });
  return { ...ruleSet, rules: withRemainder(ruleSet.rules, rules, remainderName) };
}

/** Gives each rule the exemptions of the published rule of the same name. */
export function withPublishedExemptions(ruleSet: RuleSet, published: RuleSet): RuleSet {
  const rules = ruleSet.rules.map((rule) => {
    const earlier = published.rules.find(({ name }) => name === rule.name);
    if (!earlier || !isExemptable(rule)) return rule;
    const when = EXEMPTION_KINDS.reduce((current, kind) => {
      const addresses = exemptAddresses(earlier.when, kind);
      return addresses.length > 0 ? withExemptAddresses(current, kind, addresses) : current;
    }, rule.when);
    return when === rule.when ? rule : { ...rule, when };
  });
  const remainderName = published.rules.find(isCatchAll)?.name ?? nameLike(rules, REMAINDER_NAME);
  return { ...ruleSet, rules: withRemainder(ruleSet.rules, rules, remainderName) };
}

export const withoutExemptions = (rule: Rule): Rule => ({
  ...rule,
  when: withCommonExemptions(rule.when, []),
});

/** `before` and `after` are the same rules, with different exemptions. */
function withRemainder(before: readonly Rule[], after: Rule[], name: string): Rule[] {
  const oldIndex = before.findIndex(isCatchAll);
  const newIndex = after.findIndex(isCatchAll);
  if (newIndex === oldIndex) return after;
  const oldCatchAll = before[oldIndex];
  if (oldCatchAll && !isCatchAll(after[oldIndex]!)) {
    // The rules below were unreachable so far. Those that encrypt get the exempt mail first.
    const lastEncrypting = rulesForOutgoing(after).findLast((rule) => recipientAction(rule, 'encrypt'));
    if (lastEncrypting && isCatchAll(lastEncrypting)) return after;
    const names = new Set(after.map((rule) => rule.name));
    const remainder: Rule = {
      name: names.has(name) ? versionedName(name, names) : name,
      when: structuredClone(oldCatchAll.when),
      passes: withoutEncryption(oldCatchAll.passes),
    };
    const position = Math.max(oldIndex, lastEncrypting ? after.indexOf(lastEncrypting) : 0);
    return after.toSpliced(position + 1, 0, remainder);
  }
  const restored = after[newIndex]!;
  const isRemainder =
    oldCatchAll !== undefined &&
    isSameJson(oldCatchAll.when, restored.when) &&
    isSameJson(oldCatchAll.passes, withoutEncryption(restored.passes));
  return isRemainder ? after.toSpliced(oldIndex, 1) : after;
}

/** Exempt mail is still signed, scanned and archived. */
const withoutEncryption = (passes: readonly Pass[]): Pass[] =>
  structuredClone(passes).map((pass) => {
    if (!isRecipientPass(pass)) return pass;
    const actions = pass.actions.filter((action) => action.do !== 'encrypt');
    const hasMainAction = actions.some((action) => CARDINALITY[action.do] !== 'auxiliary');
    return { ...pass, actions: hasMainAction ? actions : [...actions, { do: 'nothing' }] };
  });

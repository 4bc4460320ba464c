/**
 * Iterates over the rules for each recipient of a message. A rule that fails without reading the recipient's facts also
 * fails for the other recipients and is not evaluated again, so each further recipient costs only the
 * recipient-specific rules. Pure.
 *
 * Conditions do not declare which facts they read; this is observed during evaluation. Facts are never read earlier or
 * in a different order than in a plain loop, because reads are recorded (decision-record.ts) and trigger key lookups
 * (required-keys.ts).
 */
import type { MailFacts, RecipientFacts } from '../facts.ts';

/** `never`: the rule does not match. `continue`: it may match. `stop`: iteration stops at this rule. */
export type Step = 'never' | 'continue' | 'stop';

/** Returns the rule at which iteration stopped. For the same facts, `evaluate` must return `never` either always or not at all. */
export type RuleFilter<Rule> = (
  rules: readonly Rule[],
  mail: MailFacts,
  recipient: RecipientFacts,
  evaluate: (rule: Rule, recipient: RecipientFacts) => Step,
) => Rule | null;

interface Filtered<Rule> {
  evaluated: number;
  /** The evaluated rules that may match some recipient. */
  readonly remaining: Rule[];
}

/** Nearly every rule tests the direction, so internal and external recipients are filtered separately. */
type BySide<Rule> = readonly [external: Filtered<Rule>, internal: Filtered<Rule>];

const UNCACHED_RULES_MAX = 8; // Up to this many, evaluating the rules again is cheaper than caching.

/** Create one filter per kind of evaluation. It caches results for as long as a message's facts are in use. */
export function createRuleFilter<Rule>(): RuleFilter<Rule> {
  const cache = new WeakMap<MailFacts, Map<readonly Rule[], BySide<Rule>>>();

  function getFiltered(rules: readonly Rule[], mail: MailFacts, isOurs: boolean): Filtered<Rule> {
    const byRuleSet = cache.get(mail) ?? new Map<readonly Rule[], BySide<Rule>>();
    const sides: BySide<Rule> = byRuleSet.get(rules) ?? [
      { evaluated: 0, remaining: [] },
      { evaluated: 0, remaining: [] },
    ];
    cache.set(mail, byRuleSet.set(rules, sides));
    return sides[isOurs ? 1 : 0];
  }

  return (rules, mail, recipient, evaluate) => {
    if (rules.length <= UNCACHED_RULES_MAX)
      return rules.find((rule) => evaluate(rule, recipient) === 'stop') ?? null;
    const filtered = getFiltered(rules, mail, recipient.isOurs);
    for (const rule of filtered.remaining) if (evaluate(rule, recipient) === 'stop') return rule;
    let reads = 0;
    const countingRecipient = new Proxy(recipient, {
      get(facts, name: keyof RecipientFacts) {
        if (name !== 'isOurs') reads += 1;
        return facts[name];
      },
    });
    while (filtered.evaluated < rules.length) {
      const rule = rules[filtered.evaluated] as Rule;
      const readsBefore = reads;
      const step = evaluate(rule, countingRecipient);
      filtered.evaluated += 1;
      if (step !== 'never' || reads > readsBefore) filtered.remaining.push(rule);
      if (step === 'stop') return rule;
    }
    return null;
  };
}

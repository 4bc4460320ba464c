/**
 * Iterates over the rules for each recipient of a message. A rule that fails without reading the recipient's facts also
 * fails for the other recipients and is not evaluated again, so each further recipient costs only the
 * recipient-specific rules. Pure.
 *
 * Conditions do not declare which facts they read; this is observed during evaluation. Facts are never read earlier or
 * in a different order than in a plain loop, because reads are recorded (decision-record.ts) and trigger key lookups
 * (required-keys.ts).
 */
import type { MailFacts, RecipientFacts } from './facts.ts';

/** `never`: the rule does not match. `on`: it may match, and iteration continues. `end`: iteration stops at this rule. */
export type Step = 'never' | 'on' | 'end';

/** Returns the rule at which iteration stopped. For the same facts, `evaluate` must return `never` either always or not at all. */
export type RuleFilter<Rule> = (
  rules: readonly Rule[],
  mail: MailFacts,
  recipient: RecipientFacts,
  ask: (rule: Rule, recipient: RecipientFacts) => Step,
) => Rule | null;

interface Filtered<Rule> {
  /** The number of rules evaluated so far. */
  asked: number;
  /** The evaluated rules that may match some recipient. */
  readonly left: Rule[];
}

/** Nearly every rule tests the direction, so internal and external recipients are filtered separately. */
type BySide<Rule> = readonly [theirs: Filtered<Rule>, ours: Filtered<Rule>];

const FEW_RULES = 8; // Up to this many, evaluating the rules again is cheaper than caching.

/** Create one filter per kind of evaluation. It caches results for as long as a message's facts are in use. */
export function ruleFilter<Rule>(): RuleFilter<Rule> {
  const known = new WeakMap<MailFacts, Map<readonly Rule[], BySide<Rule>>>();

  function siftedFor(rules: readonly Rule[], mail: MailFacts, isOurs: boolean): Filtered<Rule> {
    const books = known.get(mail) ?? new Map<readonly Rule[], BySide<Rule>>();
    const sides: BySide<Rule> = books.get(rules) ?? [
      { asked: 0, left: [] },
      { asked: 0, left: [] },
    ];
    known.set(mail, books.set(rules, sides));
    return sides[isOurs ? 1 : 0];
  }

  return (rules, mail, recipient, ask) => {
    if (rules.length <= FEW_RULES) return rules.find((rule) => ask(rule, recipient) === 'end') ?? null;
    const filtered = siftedFor(rules, mail, recipient.isOurs);
    for (const rule of filtered.left) if (ask(rule, recipient) === 'end') return rule;
    let looks = 0;
    const watched = new Proxy(recipient, {
      get(facts, name: keyof RecipientFacts) {
        if (name !== 'isOurs') looks += 1;
        return facts[name];
      },
    });
    while (filtered.asked < rules.length) {
      const rule = rules[filtered.asked] as Rule;
      const before = looks;
      const step = ask(rule, watched);
      filtered.asked += 1;
      if (step !== 'never' || looks > before) filtered.left.push(rule);
      if (step === 'end') return rule;
    }
    return null;
  };
}

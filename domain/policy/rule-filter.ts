/**
 * The walk through the rules for each recipient of a mail. A rule that fails without a look at the recipient fails for the
 * others, too, and is not asked again: many recipients cost the rules about recipients, not the whole book. Pure.
 *
 * No condition has to say what it looks at; that is seen while it is asked. Nothing is asked earlier or in another order than a
 * plain walk would: what a decision asks is recorded (decision-record.ts), and makes keys be looked for (required-keys.ts).
 */
import type { MailFacts, RecipientFacts } from './facts.ts';

/** `never`: the rule does not hold. `on`: it may, and the walk goes on. `end`: the walk ends with it. */
export type Step = 'never' | 'on' | 'end';

/** Gives the rule that the walk ends with. For the same facts, `ask` must say `never` each time or at no time. */
export type RuleFilter<Rule> = (
  rules: readonly Rule[],
  mail: MailFacts,
  recipient: RecipientFacts,
  ask: (rule: Rule, recipient: RecipientFacts) => Step,
) => Rule | null;

interface Filtered<Rule> {
  /** So many of the book's rules were asked. */
  asked: number;
  /** Those of them that may hold for somebody. */
  readonly left: Rule[];
}

/** Nearly every rule asks for the direction, so recipients who are ours are sifted apart from the others. */
type BySide<Rule> = readonly [theirs: Filtered<Rule>, ours: Filtered<Rule>];

const FEW_RULES = 8; // Asking them again costs less than remembering.

/** One for each kind of question. It remembers a mail for as long as its facts are in use. */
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

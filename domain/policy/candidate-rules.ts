/**
 * Which rules may be the right ones while a directory has not said all about the sender or a recipient, or when a message has
 * content that cannot be inspected. Pure.
 *
 * A condition about either has three answers. `perhaps` stays `perhaps` under a `not`, so that nothing that is not known
 * ever speaks for a rule, or against one.
 */
import { attachmentMatch, hasUnknownFiles } from './attachment-condition.ts';
import { type CompiledRule, type CompiledRuleSet, isSkipped } from './compile.ts';
import { type Condition, compileCondition } from './condition.ts';
import type { PartialMatch } from './condition-kind.ts';
import { personOf, type Who } from './directory-conditions.ts';
import type { MailFacts, RecipientFacts } from './facts.ts';
import { ruleFilter } from './rule-filter.ts';
import type { RuleSet } from './rule-set.ts';
import { type Definitions, definitionsOf } from './rule-set-definitions.ts';

interface Asked {
  readonly mail: MailFacts;
  readonly recipient: RecipientFacts;
  /** Of whom something was asked that nobody knows. */
  readonly sides: Set<Who>;
  /** The mail was not looked at yet for SPF, DKIM and the like. */
  readonly isEarly: boolean;
}

type Answering = (asked: Asked) => PartialMatch;

const OPPOSITE: Readonly<Record<PartialMatch, PartialMatch>> = {
  always: 'never',
  perhaps: 'perhaps',
  never: 'always',
};

export interface CandidateRules {
  /** In their order. Where the last one is not certain, no rule may be right, too. */
  readonly rules: readonly CompiledRule[];
  readonly endsSurely: boolean;
  /** Who would have to be known to be sure. */
  readonly sides: ReadonlySet<Who>;
}

/** False for nearly all messages: the first matching rule is then certain. */
export const hasUnknownFacts = (mail: MailFacts, recipient: RecipientFacts): boolean =>
  Boolean(mail.senderPerson?.unknown ?? recipient.person?.unknown) || hasUnknownFiles(mail);

export function candidateRules(
  book: CompiledRuleSet,
  mail: MailFacts,
  recipient: RecipientFacts,
  past: readonly string[],
  isEarly = false,
): CandidateRules {
  const sides = new Set<Who>();
  const rules: CompiledRule[] = [];
  const last = (isEarly ? earlyFilter : sieve)(book.rules, mail, recipient, (rule, facts) => {
    if (isSkipped(rule.rule, past)) return 'on';
    const answer = answeringOf(book, rule)({ mail, recipient: facts, sides, isEarly });
    if (answer === 'never') return 'never';
    // An operator has released the message from the quarantine that this doubt caused.
    if (answer === 'perhaps' && sides.size === 0 && past.includes(rule.rule.name)) return 'on';
    rules.push(rule);
    return answer === 'always' ? 'end' : 'on';
  });
  return { rules, endsSurely: last !== null, sides };
}

const sieve = ruleFilter<CompiledRule>();
const earlyFilter = ruleFilter<CompiledRule>();

/** Compiled when a rule is first in doubt: most books never need it. */
const compiled = new WeakMap<CompiledRule, Answering>();
/** A list is compiled once, however many rules name it. */
const definitionsByRuleSet = new WeakMap<RuleSet, Definitions>();

function answeringOf({ book }: CompiledRuleSet, rule: CompiledRule): Answering {
  const known = compiled.get(rule);
  if (known) return known;
  const names = definitionsByRuleSet.get(book) ?? definitionsOf(book);
  definitionsByRuleSet.set(book, names);
  const made = answering(rule.rule.when, names);
  compiled.set(rule, made);
  return made;
}

function answering(c: Condition, names: Definitions): Answering {
  if ('not' in c) {
    const member = answering(c.not, names);
    return (asked) => OPPOSITE[member(asked)];
  }
  if ('all' in c) return grouped(c.all, names, 'never', 'always');
  if ('any' in c) return grouped(c.any, names, 'always', 'never');
  if ('attachment' in c) {
    const answer = attachmentMatch(c.attachment, names);
    return ({ mail }) => answer(mail);
  }
  const test = compileCondition(c, names);
  const side = 'group' in c ? c.group.of : 'attribute' in c ? c.attribute.of : null;
  const isAboutChecks = 'authentication' in c;
  return ({ mail, recipient, sides, isEarly }) => {
    if (isAboutChecks && isEarly) return 'perhaps';
    const holds = test(mail, recipient);
    const unknown = side && personOf(side, mail, recipient).unknown;
    if (!side || !unknown || (holds && !unknown.isOld)) return holds ? 'always' : 'never';
    sides.add(side);
    return 'perhaps';
  };
}

/** `decides`: the answer of one member that is enough. */
function grouped(
  members: readonly Condition[],
  names: Definitions,
  decides: PartialMatch,
  otherwise: PartialMatch,
): Answering {
  const all = members.map((member) => answering(member, names));
  return (asked) => {
    // A person counts only where nothing that is known has decided already.
    const sides = new Set<Who>();
    const answers: PartialMatch[] = [];
    for (const member of all) {
      const answer = member({ ...asked, sides });
      if (answer === decides) return decides;
      answers.push(answer);
    }
    for (const side of sides) asked.sides.add(side);
    return answers.includes('perhaps') ? 'perhaps' : otherwise;
  };
}

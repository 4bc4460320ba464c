/**
 * Finds the rules that might apply when directory data for the sender or a recipient is incomplete, or when a message
 * has content that cannot be inspected. Pure.
 *
 * Conditions on such facts are three-valued. `not` leaves `perhaps` unchanged, so an unknown fact never counts for or
 * against a rule.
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
  /** Collects the parties whose unknown directory data a condition needed. */
  readonly sides: Set<Who>;
  /** SPF, DKIM and the other authentication checks have not run yet. */
  readonly isEarly: boolean;
}

type Answering = (asked: Asked) => PartialMatch;

const OPPOSITE: Readonly<Record<PartialMatch, PartialMatch>> = {
  always: 'never',
  perhaps: 'perhaps',
  never: 'always',
};

export interface CandidateRules {
  /** In rule set order. Unless `endsSurely` is set, it is also possible that no rule applies. */
  readonly rules: readonly CompiledRule[];
  readonly endsSurely: boolean;
  /** The parties whose directory data would settle the result. */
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

/** Compiled the first time a rule is uncertain, which never happens for most rule sets. */
const compiled = new WeakMap<CompiledRule, Answering>();
/** Each list is compiled once, however many rules refer to it. */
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

/** `decisive` is the member result that short-circuits the group. */
function grouped(
  members: readonly Condition[],
  names: Definitions,
  decides: PartialMatch,
  otherwise: PartialMatch,
): Answering {
  const all = members.map((member) => answering(member, names));
  return (asked) => {
    // A party's directory data is needed only if the known facts have not already decided the group.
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

/**
 * Finds the rules that might apply when directory data for the sender or a recipient is incomplete, or when a message
 * has content that has not been or cannot be inspected. Pure.
 *
 * Conditions on such facts are three-valued. `not` leaves `perhaps` unchanged, so an unknown fact never counts for or
 * against a rule. A rule that the message asks for is combined with each candidate after it (combine-rules.ts).
 */

import { attachmentMatch, hasUnknownFiles } from './attachment-condition.ts';
import { combineRules } from './combine-rules.ts';
import { type CompiledRule, type CompiledRuleSet, chooseRule, isSkipped } from './compile.ts';
import { type Condition, compileCondition } from './condition.ts';
import type { PartialMatch } from './condition-kind.ts';
import { type ContentSearch, contentTest } from './content-condition.ts';
import { needsDecryptedTypes } from './detected-types.ts';
import { type Party, personOf } from './directory-conditions.ts';
import type { MailFacts, RecipientFacts } from './facts.ts';
import { AUTHENTICATION_CONDITIONS } from './message-conditions.ts';
import { OVERRIDES } from './overrides.ts';
import { OPPOSITE } from './partial-match.ts';
import { ruleFilter } from './rule-filter.ts';
import type { RuleSet } from './rule-set.ts';
import { type Definitions, definitionsOf } from './rule-set-definitions.ts';

interface Evaluation {
  readonly mail: MailFacts;
  readonly recipient: RecipientFacts;
  /** Collects the parties whose unknown directory data a condition needed. */
  readonly sides: Set<Party>;
  /** Collects the searches that left a condition on content undecided. */
  readonly doubts: ContentSearch[];
  /** SPF, DKIM and the other authentication checks have not run yet. */
  readonly isEarly: boolean;
}

type Evaluator = (evaluation: Evaluation) => PartialMatch;

export interface CandidateRules {
  /** In rule set order. Unless `endsSurely` is set, it is also possible that no rule applies. */
  readonly rules: readonly CompiledRule[];
  readonly endsSurely: boolean;
  /** The parties whose directory data would settle the result. */
  readonly sides: ReadonlySet<Party>;
  /** The searches that have not been made, or whose unreadable content is left to an operator. */
  readonly doubts: readonly ContentSearch[];
}

/** True for nearly all messages, unless rules test content. Otherwise the decision needs `candidateRules`. */
export function firstMatchDecides(
  ruleSet: CompiledRuleSet,
  mail: MailFacts,
  recipient: RecipientFacts,
  overriddenRules: readonly string[],
): boolean {
  if (hasUnknownFacts(ruleSet, mail, recipient)) return false;
  const first = ruleSet.testsRequests && chooseRule(ruleSet, mail, recipient, overriddenRules);
  return !first || !isRequested(first, mail, recipient);
}

const isRequested = ({ requests }: CompiledRule, mail: MailFacts, recipient: RecipientFacts): boolean =>
  mail.zone === 'inside' && !mail.isFirstMatchOnly && requests.some((test) => test(mail, recipient));

const hasUnknownFacts = (ruleSet: CompiledRuleSet, mail: MailFacts, recipient: RecipientFacts): boolean =>
  ruleSet.testsContent ||
  Boolean((recipient.senderPerson ?? mail.senderPerson)?.unknown ?? recipient.person?.unknown) ||
  hasUnknownFiles(mail, recipient) ||
  needsDecryptedTypes(ruleSet.book, mail, recipient);

export function candidateRules(
  ruleSet: CompiledRuleSet,
  mail: MailFacts,
  recipient: RecipientFacts,
  overriddenRules: readonly string[],
  isEarly = false,
): CandidateRules {
  const sides = new Set<Party>();
  const rules: CompiledRule[] = [];
  const doubts: ContentSearch[] = [];
  /** The combination of the requested rules that certainly match. */
  let requested: CompiledRule | undefined;
  const perhapsRequested: CompiledRule[] = [];
  const last = (isEarly ? earlyFilter : filter)(ruleSet.rules, mail, recipient, (rule, facts) => {
    if (isSkipped(rule.rule, overriddenRules)) return 'on';
    const own: ContentSearch[] = [];
    const result = evaluatorOf(ruleSet, rule)({ mail, recipient: facts, sides, doubts: own, isEarly });
    if (result === 'never') return 'never';
    // An operator has released the message from the quarantine that this doubt caused.
    const isReleased =
      own.length === 0
        ? overriddenRules.includes(rule.rule.name)
        : overriddenRules.includes(OVERRIDES.unreadable) &&
          stops(rule) &&
          own.every(({ key }) => facts.content?.[key]);
    if (result === 'perhaps' && sides.size === 0 && isReleased) return 'on';
    doubts.push(...own);
    const combined = requested ? combineRules(requested, rule) : rule;
    const isRequest = isRequested(rule, mail, facts);
    rules.push(...perhapsRequested.map((earlier) => combineRules(earlier, rule)));
    if (result === 'perhaps') {
      // An operator overrides the doubt by this rule's name.
      rules.push({ ...combined, searches: rule.searches, rule: { ...combined.rule, name: rule.rule.name } });
      if (isRequest) perhapsRequested.push(combined);
    } else if (isRequest) requested = combined;
    else rules.push(combined);
    return result === 'always' && !isRequest ? 'end' : 'on';
  });
  if (!last && requested) rules.push(requested);
  return { rules, endsSurely: last !== null || requested !== undefined, sides, doubts };
}

const stops = ({ rule }: CompiledRule): boolean =>
  rule.passes.some(({ actions }) =>
    actions.some((one) => ['hold', 'delete', 'backToSender'].includes(one.do)),
  );

/** Evaluates one rule on its own. `sides` and `doubts` are as in `CandidateRules`. */
export function evaluateRule(
  ruleSet: CompiledRuleSet,
  rule: CompiledRule,
  mail: MailFacts,
  recipient: RecipientFacts,
  isEarly = false,
): Pick<CandidateRules, 'sides' | 'doubts'> & { readonly match: PartialMatch } {
  const sides = new Set<Party>();
  const doubts: ContentSearch[] = [];
  return { match: evaluatorOf(ruleSet, rule)({ mail, recipient, sides, doubts, isEarly }), sides, doubts };
}

const filter = ruleFilter<CompiledRule>();
const earlyFilter = ruleFilter<CompiledRule>();

/** Compiled the first time a rule is uncertain, which never happens for most rule sets. */
const compiled = new WeakMap<CompiledRule, Evaluator>();
/** Each list is compiled once, however many rules refer to it. */
const definitionsByRuleSet = new WeakMap<RuleSet, Definitions>();

function evaluatorOf({ book: ruleSet }: CompiledRuleSet, rule: CompiledRule): Evaluator {
  const cached = compiled.get(rule);
  if (cached) return cached;
  const definitions = definitionsByRuleSet.get(ruleSet) ?? definitionsOf(ruleSet);
  definitionsByRuleSet.set(ruleSet, definitions);
  const evaluator = compileEvaluator(rule.rule.when, definitions);
  compiled.set(rule, evaluator);
  return evaluator;
}

function compileEvaluator(c: Condition, definitions: Definitions): Evaluator {
  if ('not' in c) {
    const member = compileEvaluator(c.not, definitions);
    return (evaluation) => OPPOSITE[member(evaluation)];
  }
  if ('all' in c) return compileGroup(c.all, definitions, 'never', 'always');
  if ('any' in c) return compileGroup(c.any, definitions, 'always', 'never');
  if ('attachment' in c) {
    const result = attachmentMatch(c.attachment, definitions);
    return ({ mail, recipient }) => result(mail, recipient);
  }
  if ('content' in c) {
    const { search, match } = contentTest(c.content, definitions);
    return ({ recipient, doubts }) => {
      const result = match(recipient);
      if (result === 'perhaps') doubts.push(search);
      return result;
    };
  }
  const test = compileCondition(c, definitions);
  const side = 'group' in c ? c.group.of : 'attribute' in c ? c.attribute.of : null;
  const isAboutChecks = Object.keys(AUTHENTICATION_CONDITIONS).some((kind) => kind in c);
  return ({ mail, recipient, sides, isEarly }) => {
    if (isAboutChecks && isEarly) return 'perhaps';
    const matches = test(mail, recipient);
    const unknown = side && personOf(side, mail, recipient).unknown;
    if (!side || !unknown || (matches && !unknown.isOld)) return matches ? 'always' : 'never';
    sides.add(side);
    return 'perhaps';
  };
}

/** `decisive` is the member result that short-circuits the group. */
function compileGroup(
  members: readonly Condition[],
  definitions: Definitions,
  decisive: PartialMatch,
  otherwise: PartialMatch,
): Evaluator {
  const all = members.map((member) => compileEvaluator(member, definitions));
  return (evaluation) => {
    // Directory data and content are needed only if the known facts have not already decided the group.
    const sides = new Set<Party>();
    const doubts: ContentSearch[] = [];
    const results: PartialMatch[] = [];
    for (const member of all) {
      const result = member({ ...evaluation, sides, doubts });
      if (result === decisive) return decisive;
      results.push(result);
    }
    for (const side of sides) evaluation.sides.add(side);
    evaluation.doubts.push(...doubts);
    return results.includes('perhaps') ? 'perhaps' : otherwise;
  };
}

/**
 * Evaluates a rule's condition against facts that may be incomplete. Pure.
 *
 * The result is three-valued. `not` leaves `perhaps` unchanged, so an unknown fact never counts for or against a rule.
 */
import { compileAttachmentMatch } from '../conditions/attachment-condition.ts';
import { type Condition, compileCondition } from '../conditions/condition.ts';
import type { PartialMatch } from '../conditions/condition-kind.ts';
import { type ContentSearch, getContentTest } from '../conditions/content-condition.ts';
import { getUserFacts, type Party } from '../conditions/directory-conditions.ts';
import { AUTHENTICATION_CONDITIONS } from '../conditions/message-conditions.ts';
import { NEGATED_MATCH } from '../conditions/partial-match.ts';
import { compileDefinitions, type Definitions } from '../conditions/rule-set-definitions.ts';
import type { MailFacts, RecipientFacts } from '../facts.ts';
import type { CompiledRule, CompiledRuleSet } from './compile.ts';
import { effectiveCondition } from './protection-requests.ts';
import type { RuleSet } from './rule-set.ts';

interface Evaluation {
  readonly mail: MailFacts;
  readonly recipient: RecipientFacts;
  /** Collects the parties whose unknown directory data a condition needed. */
  readonly unknownParties: Set<Party>;
  /** Collects the searches that left a condition on content undecided. */
  readonly undecidedSearches: ContentSearch[];
  /** SPF, DKIM and the other authentication checks have not run yet. */
  readonly isBeforeAuthentication: boolean;
}

type Evaluator = (evaluation: Evaluation) => PartialMatch;

/** Compiled the first time a rule is uncertain, which never happens for most rule sets. */
const evaluatorCache = new WeakMap<CompiledRule, Evaluator>();
/** Each list is compiled once, however many rules refer to it. */
const definitionsByRuleSet = new WeakMap<RuleSet, Definitions>();

export function getEvaluator({ source: ruleSet }: CompiledRuleSet, rule: CompiledRule): Evaluator {
  const cached = evaluatorCache.get(rule);
  if (cached) return cached;
  const definitions = definitionsByRuleSet.get(ruleSet) ?? compileDefinitions(ruleSet);
  definitionsByRuleSet.set(ruleSet, definitions);
  const evaluator = compileEvaluator(effectiveCondition(rule.rule), definitions);
  evaluatorCache.set(rule, evaluator);
  return evaluator;
}

function compileEvaluator(condition: Condition, definitions: Definitions): Evaluator {
  if ('not' in condition) {
    const member = compileEvaluator(condition.not, definitions);
    return (evaluation) => NEGATED_MATCH[member(evaluation)];
  }
  if ('all' in condition) return compileGroup(condition.all, definitions, 'never', 'always');
  if ('any' in condition) return compileGroup(condition.any, definitions, 'always', 'never');
  if ('attachment' in condition) {
    const match = compileAttachmentMatch(condition.attachment, definitions);
    return ({ mail, recipient }) => match(mail, recipient);
  }
  if ('content' in condition) {
    const { search, match } = getContentTest(condition.content, definitions);
    return ({ recipient, undecidedSearches }) => {
      const result = match(recipient);
      if (result === 'perhaps') undecidedSearches.push(search);
      return result;
    };
  }
  const test = compileCondition(condition, definitions);
  const party = findTestedParty(condition);
  const needsAuthentication = Object.keys(AUTHENTICATION_CONDITIONS).some((kind) => kind in condition);
  return ({ mail, recipient, unknownParties, isBeforeAuthentication }) => {
    if (needsAuthentication && isBeforeAuthentication) return 'perhaps';
    const matches = test(mail, recipient);
    const pendingLookup = party && getUserFacts(party, mail, recipient).unknown;
    if (!party || !pendingLookup || (matches && !pendingLookup.isOld)) return matches ? 'always' : 'never';
    unknownParties.add(party);
    return 'perhaps';
  };
}

/** The party whose directory data the condition tests, if any. */
function findTestedParty(condition: Condition): Party | null {
  if ('group' in condition) return condition.group.of;
  return 'attribute' in condition ? condition.attribute.of : null;
}

/** `decisive` is the member result that short-circuits the group. */
function compileGroup(
  members: readonly Condition[],
  definitions: Definitions,
  decisive: PartialMatch,
  otherwise: PartialMatch,
): Evaluator {
  const evaluators = members.map((member) => compileEvaluator(member, definitions));
  return (evaluation) => {
    // Directory data and content are needed only if the known facts have not already decided the group.
    const unknownParties = new Set<Party>();
    const undecidedSearches: ContentSearch[] = [];
    const results: PartialMatch[] = [];
    for (const member of evaluators) {
      const result = member({ ...evaluation, unknownParties, undecidedSearches });
      if (result === decisive) return decisive;
      results.push(result);
    }
    for (const party of unknownParties) evaluation.unknownParties.add(party);
    evaluation.undecidedSearches.push(...undecidedSearches);
    return results.includes('perhaps') ? 'perhaps' : otherwise;
  };
}

/** Plans the setup's changes to the published rules. In field names, `book` is a rule set or its template. */

import type { Answers, FirstRun } from '#domain/admin/setup/first-run.ts';
import { isSameJson } from '#domain/kernel/canonical-json.ts';
import { isEnforced, isQuestionRule, type Rule } from '#domain/policy/rules/rule.ts';
import { encryptsByWebmail } from '#domain/policy/rules/rule-actions.ts';
import { parseRuleSet, type RuleSet } from '#domain/policy/rules/rule-set.ts';
import { isDemoRule, withoutDemoRules } from '#domain/policy/templates/demo-rules.ts';
import {
  findRecipientCheck,
  RECIPIENT_CHECK_FORMAT,
  type RecipientCheckChoice,
  recipientCheckRule,
} from '#domain/policy/templates/recipient-check.ts';
import { withRetainedContent, withRetainedRules } from '#domain/policy/templates/retained-content.ts';
import { findRuleLanguage, withRuleNamesIn } from '#domain/policy/templates/rule-names.ts';
import { ruleSetFromChoices } from '#domain/policy/templates/rule-set-choices.ts';
import { ruleSetTemplate } from '#domain/policy/templates/rule-set-templates.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { quotedText } from '#node/admin/server/api/refusal-text.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { createFinding, type Finding } from './findings.ts';
import type { SetupPlan } from './setup-types.ts';

/** The rule set that the answers describe, if any. Throws AdminRefusal if senders are missing or are not valid patterns. */
export function ruleSetFromAnswers({ encryption, rules }: Answers): RuleSet | null {
  if (rules?.book === 'board-and-hr' && rules.always.length === 0)
    throw new AdminRefusal('malformed', 'setup.sendersMissing');
  const source = encryption
    ? ruleSetFromChoices(encryption)
    : rules && ruleSetTemplate(rules.book, rules.always);
  if (!source) return null;
  const parsed = parseRuleSet(source);
  const [problem] = 'problems' in parsed ? parsed.problems : parsed.warnings;
  if (problem || !('ruleSet' in parsed)) throw new AdminRefusal('malformed', quotedText(problem ?? ''));
  return parsed.ruleSet;
}

interface RulesPlan {
  /** Null if the published rules stay. */
  readonly ruleSet: RuleSet | null;
  readonly removesDemoRules: boolean;
  readonly findings: readonly Finding[];
}

const UNCHANGED: RulesPlan = { ruleSet: null, removesDemoRules: false, findings: [] };

/** What applies if the answers do not mention recipient checks: the published rules for them, or the default of a new installation. */
function findUnansweredChecks({ settings, models }: ServiceDeps): Record<'retained' | 'added', Rule[]> {
  const { published, previousPosition } = models.policy.get(null);
  const retained = (published?.book.rules ?? []).filter((rule) => isQuestionRule(rule) && !isDemoRule(rule));
  const isNew = settings.tryOut || previousPosition === null;
  const addsDefault = isNew && retained.length === 0 && models.signIn.logFormat >= RECIPIENT_CHECK_FORMAT;
  return { retained, added: addsDefault ? [recipientCheckRule('look-alike')] : [] };
}

export function findDefaultRecipientCheck(deps: ServiceDeps): RecipientCheckChoice {
  const { retained, added } = findUnansweredChecks(deps);
  return findRecipientCheck([...retained, ...added]);
}

/** An old answer never replaces rules that an operator has since published on a live gateway: they may protect more. */
export function planRules(
  deps: ServiceDeps,
  { answers, rulesAnsweredAt }: FirstRun,
  leavesDemo: boolean,
): RulesPlan {
  const { settings, models } = deps;
  const { published, previousPosition } = models.policy.get(null);
  const generated = ruleSetFromAnswers(answers);
  if (!generated) {
    const ruleSet = leavesDemo && published ? withoutDemoRules(published.book) : null;
    return { ...UNCHANGED, ruleSet, removesDemoRules: ruleSet !== null };
  }
  // Hit counts and exemptions refer to names, so rules that the setup wrote before keep their language.
  const language = findRuleLanguage(published?.book.rules ?? []) ?? answers.organisation?.language;
  const { retained = [], added = [] } = answers.encryption?.checkRecipients ? {} : findUnansweredChecks(deps);
  const named = withRuleNamesIn({ ...generated, rules: [...generated.rules, ...added] }, language);
  const answeredRuleSet = published
    ? withRetainedRules(withRetainedContent(named, published.book), retained, published.book)
    : named;
  // Rules that an earlier release wrote from the same answers lack this option, and stay as they are.
  const { ignoreRedirectedPictures } = published?.book ?? {};
  if (published && isSameJson({ ...answeredRuleSet, ignoreRedirectedPictures }, published.book))
    return UNCHANGED;
  const areInitialRules = !published || previousPosition === null;
  if (areInitialRules) return { ...UNCHANGED, ruleSet: answeredRuleSet };
  if (!settings.tryOut && published.by !== 'system' && published.atMs > rulesAnsweredAt)
    return { ...UNCHANGED, findings: [createFinding('rules-kept')] };
  const replacedRuleNames = published.book.rules
    .filter((rule) => !isDemoRule(rule) && !answeredRuleSet.rules.some((other) => isSameJson(other, rule)))
    .map(({ name }) => `“${name}”`);
  const findings =
    replacedRuleNames.length > 0 ? [createFinding('rules-replaced', replacedRuleNames.join(', '))] : [];
  return { ...UNCHANGED, ruleSet: answeredRuleSet, findings };
}

/** Read from the rules, not from the answers, because a retained earlier template may have no precautionary rule. */
export function findWeakEvidenceOutcome({ rules }: RuleSet): SetupPlan['weakEvidence'] {
  const precautions = rules.filter((rule) => rule.precautionary && isEnforced(rule));
  if (precautions.length === 0) return null;
  return precautions.some(encryptsByWebmail) ? 'webmail' : 'unencrypted';
}

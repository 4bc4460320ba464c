/** Content rule and scanner findings for a quarantined message: kinds, counts and virus names, never its text. */

import { findingReasons, isEmptyFinding, type RuleFinding } from '#domain/policy/content-facts.ts';
import { getOverrideKind } from '#domain/policy/overrides.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import { parseQuarantineReason } from '#domain/policy/planning/quarantine-reason.ts';
import { failureReason, joinReasons, type Reason, reason } from '#domain/policy/reasons.ts';

/** The findings that explain a plan: those of its rule or, if that has none and the content was decisive, those of all rules. */
export function relevantFindings({ rule, content }: Pick<RecipientPlan, 'rule' | 'content'>): RuleFinding[] {
  const findings = content?.findings.filter((finding) => !isEmptyFinding(finding)) ?? [];
  const ruleFindings = findings.filter((finding) => finding.rule === rule);
  return ruleFindings.length > 0 || !content?.isDecisive ? ruleFindings : findings;
}

interface QuarantinedPart {
  readonly reason: string;
  readonly rule?: string | undefined;
  readonly findings?: readonly RuleFinding[] | undefined;
}

/** The finding and the stored reason, the more informative one first. Null if nothing was found. */
export function describeQuarantineFinding({
  reason: storedReason,
  rule,
  findings = [],
}: QuarantinedPart): Reason | null {
  const isOverride = getOverrideKind(rule) !== undefined;
  if (!isOverride && findings.length === 0) return null;
  const found = findings.map((finding) =>
    reason('content.inQuarantine', { found: findingReasons(finding), rule: finding.rule }),
  );
  const cause = parseQuarantineReason(storedReason);
  const isRedundant =
    cause === 'content-unreadable'
      ? findings.some(({ unreadable }) => unreadable.length > 0)
      : cause === 'unexplained-rule' && findings.some((finding) => finding.rule === rule);
  if (isRedundant) return joinReasons(found);
  const failure = failureReason(storedReason);
  return joinReasons(rule === undefined || isOverride ? [failure, ...found] : [...found, failure]);
}

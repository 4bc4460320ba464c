/** The findings of the configuration check, for the commands that save or publish rules. */
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { Api } from '#node/admin/client/api.ts';
import { formatAlertLines } from '../core/alert-lines.ts';

export async function checkRuleSet(
  api: Api,
  organisation: string | undefined,
  ruleSet: RuleSet | null | undefined,
) {
  const findings = ruleSet ? await api.policy.check.mutate({ organisation, book: ruleSet }) : [];
  return { findings, lines: formatAlertLines(findings) };
}

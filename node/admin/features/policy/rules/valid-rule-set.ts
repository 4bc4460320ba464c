/** Rejects a rule set that fits the schema but has other errors. */
import { parseRuleSet, type RuleSet } from '#domain/policy/rules/rule-set.ts';
import { refusalText } from '#node/admin/server/api/refusal-text.ts';
import { UnprocessableError } from '#node/admin/server/api/unprocessable-error.ts';

/** Throws the first problem, with the name of its rule. */
export function requireValidRuleSet(ruleSet: RuleSet): void {
  const result = parseRuleSet(ruleSet);
  const problem = 'problems' in result ? result.problems[0] : undefined;
  if (!problem) return;
  const { path } = problem;
  const rule = ruleSet.rules[Number(/^rules\.(\d+)/.exec(path)?.[1])];
  throw new UnprocessableError(
    rule
      ? refusalText('policy.invalidRule', { rule: rule.name, path, problem })
      : refusalText('general.named', { name: path, problem }),
  );
}

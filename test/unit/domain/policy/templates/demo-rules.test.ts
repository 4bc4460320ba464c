/** Adding and removing the rules of demo mode. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { isProtective } from '#domain/policy/rules/protection-downgrades.ts';
import { isQuestionRule, type Rule } from '#domain/policy/rules/rule.ts';
import { parseRuleSet, type RuleSet } from '#domain/policy/rules/rule-set.ts';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';
import { isDemoRule, withDemoRules, withoutDemoRules } from '#domain/policy/templates/demo-rules.ts';

const DEMO = withDemoRules(DEFAULT_RULE_SET);

const withSecureRuleChanged = (change: Partial<Rule>): RuleSet => ({
  ...DEMO,
  rules: DEMO.rules.map((rule) => (rule.name === 'Demo: marked [secure]' ? { ...rule, ...change } : rule)),
});

it('adds five valid rules that cause no warning and never send unencrypted', () => {
  assert.deepEqual(parseRuleSet(DEMO), { ruleSet: DEMO, warnings: [] });
  const added = DEMO.rules.filter(isDemoRule);
  assert.equal(added.length, 5);
  assert.ok(added.every((rule) => isProtective(rule) || isQuestionRule(rule)));
});

it('asks no sender if the log format is too old for that', () => {
  assert.equal(withDemoRules(DEFAULT_RULE_SET, 5).rules.some(isQuestionRule), false);
});

it('removes the demo rules and their subject command completely', () => {
  assert.deepEqual(withoutDemoRules(DEMO), DEFAULT_RULE_SET);
  assert.equal(withoutDemoRules(DEFAULT_RULE_SET), null);
});

it('keeps a demo rule that an operator renamed or extended, and the command that it needs', () => {
  const extended: Partial<Rule> = { when: { all: [{ direction: 'outgoing' }, { command: 'secure' }] } };
  for (const change of [{ name: 'On request' }, extended]) {
    const remaining = withoutDemoRules(withSecureRuleChanged(change));
    assert.equal(remaining?.rules.length, DEFAULT_RULE_SET.rules.length + 1);
    assert.deepEqual(remaining.commands, DEMO.commands);
  }
});

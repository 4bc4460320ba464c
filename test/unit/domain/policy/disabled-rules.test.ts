/** A disabled rule stays in the rule set, but no decision, explanation or check sees it. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { encodeEvent } from '#domain/kernel/decider.ts';
import { findLogFormat } from '#domain/kernel/log-format.ts';
import { explainRules } from '#domain/policy/analysis/explain.ts';
import { ruleOnlyRecipients } from '#domain/policy/analysis/rule-only-recipients.ts';
import type { MailFacts, RecipientFacts } from '#domain/policy/facts.ts';
import { chooseRule } from '#domain/policy/rules/choose-rule.ts';
import { compileRuleSet } from '#domain/policy/rules/compile.ts';
import { coverageGaps } from '#domain/policy/rules/coverage.ts';
import type { Rule } from '#domain/policy/rules/rule.ts';
import { parseRuleSet, type RuleSet } from '#domain/policy/rules/rule-set.ts';
import { ruleSetDecider } from '#domain/policy/rules/rule-set-record.ts';
import { copyRecipients } from '#domain/policy/steps/referenced-addresses.ts';

const rule = (name: string, more: Partial<Rule> = {}): Rule => ({
  name,
  when: { always: true },
  passes: [{ actions: [{ do: 'nothing' }] }],
  ...more,
});
const buildRuleSet = (...rules: Rule[]): RuleSet => ({ version: 1, commands: {}, rules });
const redirect = (from: string, deliverTo: string, disabled = false): Rule =>
  rule(from, { disabled, when: { recipient: from }, passes: [{ deliverTo, actions: [{ do: 'nothing' }] }] });
const message = { zone: 'inside' } as MailFacts;
const recipient = { address: 'bob@partner.example', isOurs: false } as RecipientFacts;

describe('a disabled rule', () => {
  it('is skipped by the decision and by its explanation', () => {
    for (const [disabled, deciding] of [
      [true, 'second'],
      [false, 'first'],
    ] as const) {
      const ruleSet = buildRuleSet(rule('first', { disabled }), rule('second'));
      assert.equal(chooseRule(compileRuleSet(ruleSet), message, recipient, [])?.rule.name, deciding);
      assert.deepEqual(
        explainRules(ruleSet, message, recipient).map((explained) => explained.rule),
        [deciding],
      );
    }
  });

  it('covers no mail and hides no rule, and warnings keep the positions of the others', () => {
    const disabledRule = rule('off', { disabled: true });
    assert.equal(coverageGaps(buildRuleSet(disabledRule)).length, 3, 'one gap for each direction');
    const parsed = parseRuleSet(buildRuleSet(disabledRule, rule('all'), rule('hidden')));
    assert.ok('warnings' in parsed);
    assert.deepEqual(
      parsed.warnings.map(({ path }) => path),
      ['rules.2.when'],
    );
  });

  it('forms no loop, accepts no recipient and sends no copy', () => {
    const a = 'a@example.org';
    const b = 'b@example.org';
    assert.ok('problems' in parseRuleSet(buildRuleSet(redirect(a, b), redirect(b, a))));
    const ruleSet = buildRuleSet(redirect(a, b), redirect(b, a, true));
    assert.ok('ruleSet' in parseRuleSet(ruleSet));
    assert.deepEqual(ruleOnlyRecipients(ruleSet), [a]);
    assert.deepEqual(copyRecipients(ruleSet), [b]);
  });

  it('must still be valid', () => {
    assert.ok(
      'problems' in parseRuleSet(buildRuleSet(rule('x', { disabled: true, when: { command: 'gone' } }))),
    );
  });

  it('is stored with schema 5 and log format 4, which older gateways refuse', () => {
    const allDisabled = buildRuleSet(rule('off', { disabled: true }));
    for (const type of ['RuleBookDraftSaved', 'RuleBookPublished'] as const) {
      const event = encodeEvent(ruleSetDecider, { type, book: allDisabled, at: 1 });
      assert.equal(event.schema, 5);
      assert.equal(findLogFormat(event), 4);
    }
  });
});

/** The explanation of a decision agrees with the decision itself. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type EvaluatedCondition, explainRules } from '#domain/policy/analysis/explain.ts';
import { CONDITION_KINDS } from '#domain/policy/conditions/condition.ts';
import { compileDefinitions } from '#domain/policy/conditions/rule-set-definitions.ts';
import type { MailFacts, RecipientFacts } from '#domain/policy/facts.ts';
import { chooseRule } from '#domain/policy/rules/choose-rule.ts';
import { compileRuleSet } from '#domain/policy/rules/compile.ts';
import { parseRuleSet, type RuleSet } from '#domain/policy/rules/rule-set.ts';

const message = {
  zone: 'inside',
  listener: 'inside',
  peerTls: false,
  sender: 'bounces@example.org',
  author: 'alice@example.org',
  subject: 'Offer {4711}',
  sizeBytes: 12_000,
  attachments: [{ name: 'Plan.pdf', type: 'application/pdf' }],
  priority: 'normal',
  sensitivity: null,
  labels: [],
  receivedAtMs: 0,
  commands: new Set(),
  header: (name: string) => (name === 'X-Long' ? ['x'.repeat(5000)] : []),
} as unknown as MailFacts;

const recipient = {
  address: 'bob@partner.example',
  isOurs: false,
  possible: { smime: true, openpgp: false, pdf: true },
} as unknown as RecipientFacts;

function createRuleSet(...conditions: object[]): RuleSet {
  const rules = conditions.map((when, i) => ({
    name: `${i}`,
    when,
    passes: [{ actions: [{ do: 'hold' }] }],
  }));
  const parsed = parseRuleSet({ version: 1, rules });
  assert.ok('ruleSet' in parsed, JSON.stringify(parsed));
  return parsed.ruleSet;
}

const testedValue = (when: object): string => {
  const condition = explainRules(createRuleSet(when), message, recipient)[0]?.when;
  assert.ok(condition && 'saw' in condition);
  return condition.saw;
};

describe('an explanation', () => {
  it('names the value that each condition tested', () => {
    assert.equal(testedValue({ sender: 'ceo@example.org' }), 'bounces@example.org, alice@example.org');
    assert.equal(testedValue({ recipient: 'ceo@example.org' }), 'bob@partner.example');
    assert.equal(testedValue({ subjectContains: 'x' }), 'Offer {4711}');
    assert.equal(testedValue({ possible: 'none' }), 'smime, pdf');
    assert.equal(testedValue({ attachment: { any: false } }), 'Plan.pdf (application/pdf)');
    assert.equal(testedValue({ isSigned: true }), 'no');
    assert.equal(testedValue({ header: { name: 'X-None' } }), '');
    // A long value is cut to 300 characters and an ellipsis.
    assert.equal(testedValue({ header: { name: 'X-Long' } }).length, 301);
  });

  it('lists all evaluated rules, up to the one that applies', () => {
    const ruleSet = createRuleSet(
      { all: [{ direction: 'outgoing' }, { not: { possible: 'smime' } }] },
      { any: [{ direction: 'incoming' }, { sizeOver: 10_000 }] },
      { always: true },
    );
    const explained = explainRules(ruleSet, message, recipient);
    assert.deepEqual(
      explained.map(({ rule, holds }) => ({ rule, holds })),
      [
        { rule: '0', holds: false },
        { rule: '1', holds: true },
      ],
    );
    assert.equal(chooseRule(compileRuleSet(ruleSet), message, recipient, [])?.rule.name, '1');
    const toResultTree = (condition: EvaluatedCondition): unknown =>
      'members' in condition
        ? { group: condition.group, holds: condition.holds, members: condition.members.map(toResultTree) }
        : condition.holds;
    assert.deepEqual(toResultTree(explained[0]!.when), {
      group: 'all',
      holds: false,
      members: [true, { group: 'not', holds: false, members: [true] }],
    });
  });

  it('continues past a rule from which an operator released the message', () => {
    const explained = explainRules(createRuleSet({ always: true }, { always: true }), message, recipient, [
      '0',
    ]);
    assert.deepEqual(
      explained.map(({ rule, isLetPast }) => ({ rule, isLetPast })),
      [
        { rule: '0', isLetPast: true },
        { rule: '1', isLetPast: false },
      ],
    );
  });

  it('has a value to show for every condition kind', () => {
    for (const [kind, { begin, describeValue }] of Object.entries(CONDITION_KINDS))
      assert.equal(
        typeof describeValue(message, recipient, begin as never, compileDefinitions({ commands: {} })),
        'string',
        kind,
      );
  });
});

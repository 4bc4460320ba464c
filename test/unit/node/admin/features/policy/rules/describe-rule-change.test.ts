/** Describing a change of the rule set in words. */

import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Rule } from '#domain/policy/rules/rule.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';
import { recipientCheckRule } from '#domain/policy/templates/recipient-check.ts';
import { ruleSetTemplate } from '#domain/policy/templates/rule-set-templates.ts';
import { describeRuleChange } from '#node/admin/features/policy/rules/describe-rule-change.ts';

const COPY: Rule = {
  name: 'Copy',
  when: { recipient: 'list:secret' },
  passes: [{ actions: [{ do: 'decrypt' }, { do: 'forward', to: ['eve@example.org'], instead: false }] }],
};
const PLAIN: Rule = {
  name: 'Plain',
  when: { sender: 'x.example' },
  passes: [{ actions: [{ do: 'decrypt' }] }],
};
const withRules = (...rules: Rule[]): RuleSet => ({
  ...DEFAULT_RULE_SET,
  lists: { secret: ['a@example.org'] },
  rules: [...rules, ...DEFAULT_RULE_SET.rules.slice(1)],
});

it('starts with new recipients, and shows a changed rule before and after', () => {
  assert.deepEqual(describeRuleChange(withRules({ ...PLAIN, name: 'Copy' }), withRules(COPY)).split('\n'), [
    "+ New recipient of mail: eve@example.org (forwarded messages), by the rule 'Copy', if recipient: list:secret",
    "  Warning 1: 'Copy' replaces the later rule 'Outgoing' instead of adding to it. A message that matches both is not encrypted. Add 'encrypt' to it, or exclude the overlap with 'not'",
    "- Rule 'Copy':",
    '-   Condition: sender: x.example',
    '-   Pass: decrypt',
    '-   Position: 1',
    '-   State: enabled',
    "+ Rule 'Copy':",
    '+   Condition: recipient: list:secret',
    '+   Pass: decrypt; forward {to: [eve@example.org], instead: false}',
    '+   Position: 1',
    '+   State: enabled',
  ]);
  for (const off of [{ disabled: true }, { monitor: true }])
    assert.match(describeRuleChange(withRules({ ...COPY, ...off }), withRules(COPY)), /^\+ New recipient/);
});

it('names a recipient who gets more mail through a list, a condition or the order', () => {
  const before = withRules(PLAIN, COPY);
  const longerList = { ...before, lists: { secret: ['a@example.org', 'ceo@example.org'] } };
  const wider = withRules(PLAIN, { ...COPY, when: { always: true } });
  for (const after of [longerList, wider, withRules(COPY), withRules(COPY, PLAIN)])
    assert.match(describeRuleChange(before, after), /^ {2}May receive more mail: eve@/);
  assert.match(describeRuleChange(before, longerList), /\n\+ List 'secret': ceo@example.org$/);
});

it('shows that a rule has become precautionary, and so passes its mail on to the next', () => {
  const text = describeRuleChange(withRules(PLAIN, COPY), withRules({ ...PLAIN, precautionary: true }, COPY));
  assert.match(text, /^ {2}May receive more mail: eve@/);
  assert.match(text, /^\+ .*State: enabled, precautionary/m);
});

it('shows a changed option before and after', () => {
  const before = withRules(PLAIN, COPY);
  assert.equal(
    describeRuleChange(before, { ...before, commandsMayUnprotect: true }),
    '- Option commandsMayUnprotect: (default)\n+ Option commandsMayUnprotect: true',
  );
});

it('does not let a line break in a rule name forge a line', () => {
  const renamed = withRules({ ...PLAIN, name: 'a\n- Rule: b' });
  assert.doesNotMatch(describeRuleChange(withRules(), renamed), /^-/m);
});

it('says that the description is incomplete if the change is too large', () => {
  const lists = { secret: Array.from({ length: 30_000 }, (_, i) => `u${i}@example.org`) };
  assert.match(
    describeRuleChange(withRules(), { ...withRules(COPY), lists }),
    /^ {2}Incomplete.*\n\+ New recipient/,
  );
});

it('says that a rule is new or deleted, and that `nothing` delivers the message', () => {
  const relay: Rule = { ...PLAIN, name: 'Relay', passes: [{ actions: [{ do: 'nothing' }] }] };
  assert.match(
    describeRuleChange(withRules(PLAIN), withRules(relay)),
    /\+ New rule 'Relay'.*Pass: deliver unchanged.*- Deleted rule 'Plain'/s,
  );
});

it('warns if conversations lose their protection', () => {
  const before = ruleSetTemplate('where-possible');
  const index = before.rules.findIndex(({ name }) => name === 'Protected conversation');
  const rule = before.rules[index]!;
  for (const replacement of [[], [{ ...rule, disabled: true }], [{ ...rule, monitor: true }]]) {
    const after = { ...before, rules: before.rules.toSpliced(index, 1, ...replacement) };
    assert.match(describeRuleChange(before, after), /^ {2}Warning 1: Replies .* unencrypted/);
    assert.doesNotMatch(describeRuleChange(after, { ...after, autocrypt: false }), /Warning/);
  }
  const commands = { ...before.commands, plain: 'plain' };
  assert.match(
    describeRuleChange(before, { ...before, commands, conversationOverride: 'plain' }),
    /Senders can lift/,
  );
  assert.match(describeRuleChange(before, { ...before, conversationExceptions: ['*'] }), /Warning 1: .*: \*/);
});

it('warns if senders are no longer asked about doubtful recipients', () => {
  const check = recipientCheckRule('look-alike');
  const warns = (before: Rule[], after: Rule[]): boolean =>
    /no longer asked/.test(describeRuleChange(withRules(...before), withRules(...after)));
  for (const after of [[], [{ ...check, disabled: true }], [{ ...check, monitor: true }]])
    assert.ok(warns([check], after));
  assert.equal(warns([check], [check, PLAIN]), false);
  assert.equal(warns([], [PLAIN]), false);
});

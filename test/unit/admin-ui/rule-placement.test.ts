/** Where the editors insert a new policy rule or connection rule. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Rule } from '#domain/policy/rules/rule.ts';
import { ruleSetTemplate } from '#domain/policy/templates/rule-set-templates.ts';
import {
  findInsertPosition,
  shadows,
} from '../../../admin-ui/src/pages/mail-flow/connection-rules/rule-order.ts';

// Imported by URL, because the module's types need the DOM library.
const { findRulePosition, RULE_TEMPLATES } = await import(
  import.meta.resolve('../../../admin-ui/src/pages/policy/editor/rule-templates.ts')
);

const OUTGOING = { direction: 'outgoing' } as const;
const exempt: Rule = { name: 'exempt', ...RULE_TEMPLATES.exempt };
const hr: Rule = { name: 'HR', ...RULE_TEMPLATES.department };
const rest: Rule = { ...exempt, name: 'rest', when: OUTGOING };

it('puts a template above the general rules of the starter rule sets', () => {
  for (const [name, next] of [
    ['board-and-hr', 'Outgoing, encrypted where possible'],
    ['everything-or-pdf', 'Outgoing, always encrypted'],
  ] as const) {
    const { rules } = ruleSetTemplate(name, ['hr@example.org']);
    for (const rule of [exempt, hr]) assert.equal(rules[findRulePosition(rules, rule)]?.name, next);
  }
  assert.equal(findRulePosition([exempt, rest], hr), 0);
});

it('never puts an exemption above a rule that always encrypts particular mail', () => {
  const foreign: Rule = { ...rest, when: { all: [OUTGOING, { senderIsOurs: false }] } };
  assert.equal(findRulePosition([{ ...rest, disabled: true }, hr, rest], exempt), 2);
  assert.equal(findRulePosition([foreign, hr, rest], exempt), 2);
  assert.equal(findRulePosition([foreign, { ...hr, disabled: true }, rest], exempt), 2);
  assert.equal(findRulePosition([rest, hr], exempt), 0, 'no mail reaches the stricter rule');
});

it('keeps a connection rule for one client ahead of a new rule for its network', () => {
  for (const [client, network, other] of [
    ['192.0.2.17', '192.0.2.0/24', '192.0.3.0/24'],
    ['2001:db8::17', '2001:DB8:0::/48', '2001:db8:1::/48'],
  ] as const) {
    const single = { peers: [client] };
    const all = { peers: [network] };
    assert.equal(findInsertPosition(all, [single, {}]), 1);
    assert.equal(findInsertPosition(single, [all, {}]), 0);
    assert.equal(findInsertPosition({ peers: [other] }, [single, {}]), 0);
    assert.equal(shadows(all, single), true);
    assert.equal(shadows(single, all), false);
  }
  assert.ok(!shadows({ peers: ['0.0.0.0/0'] }, { peers: ['::1'] }));
  assert.equal(findInsertPosition({ listeners: ['outside'] }, [{ peers: ['192.0.2.17'] }, {}]), 1);
});

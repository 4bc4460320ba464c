/** Recipients that the rules handle without a mailbox are not rejected during the SMTP session. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Pass } from '#domain/policy/actions.ts';
import {
  ruleOnlyRecipientMatcher,
  ruleOnlyRecipients,
} from '#domain/policy/analysis/rule-only-recipients.ts';
import type { Condition } from '#domain/policy/conditions/condition.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';

const ELSEWHERE: Pass[] = [{ deliverTo: 'office@ours.example', actions: [{ do: 'decrypt' }] }];
const createRuleSet = (when: Condition, passes: Pass[]): RuleSet => ({
  version: 1,
  commands: {},
  rules: [{ name: 'x', when, passes }],
});

describe('recipients without a mailbox', () => {
  it('are those of rules that redirect, quarantine, bounce or delete', () => {
    const when: Condition = {
      all: [{ direction: 'incoming' }, { recipient: ['a@ours.example', '*-x@ours.example'] }],
    };
    for (const passes of [
      ELSEWHERE,
      [{ actions: [{ do: 'hold' }] }],
      [{ actions: [{ do: 'backToSender' }] }],
      [{ actions: [{ do: 'delete' }] }],
    ] as Pass[][])
      assert.deepEqual(ruleOnlyRecipients(createRuleSet(when, passes)), [
        '*-x@ours.example',
        'a@ours.example',
      ]);
  });

  it('exclude rules that deliver a copy to the recipient or do not test recipients', () => {
    const archived: Pass[] = [...ELSEWHERE, { actions: [{ do: 'decrypt' }] }];
    assert.deepEqual(ruleOnlyRecipients(createRuleSet({ recipient: 'a@ours.example' }, archived)), []);
    assert.deepEqual(
      ruleOnlyRecipients(createRuleSet({ subjectContains: 'win' }, [{ actions: [{ do: 'delete' }] }])),
      [],
    );
    assert.deepEqual(ruleOnlyRecipients(DEFAULT_RULE_SET), []);
  });

  it('are all recipients if everything is redirected to one address', () => {
    const matches = ruleOnlyRecipientMatcher(
      ruleOnlyRecipients(createRuleSet({ direction: 'incoming' }, ELSEWHERE)),
    );
    assert.equal(matches('whoever@ours.example'), true);
  });
});

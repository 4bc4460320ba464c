/** A subject command never removes protection that the message would have without it. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { MailFacts, RecipientFacts } from '#domain/policy/facts.ts';
import { decide } from '#domain/policy/planning/decide.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import { formatReason } from '#domain/policy/reasons.ts';
import { compileRuleSet } from '#domain/policy/rules/compile.ts';
import { parseRuleSet } from '#domain/policy/rules/rule-set.ts';

const ENCRYPT = { do: 'encrypt', methods: ['smime'], otherwise: 'back-to-sender' };
const rule = (name: string, when: object, ...actions: object[]): object => ({
  name,
  when,
  passes: [{ actions }],
});
const PLAIN = rule('plain', { command: 'plain' }, { do: 'sign' });
const REST = rule('rest', { direction: 'outgoing' }, ENCRYPT);

function planFor(
  rules: object[],
  options: object = {},
  change: Partial<MailFacts> = {},
  hasCertificate = true,
): RecipientPlan {
  const parsed = parseRuleSet({ version: 1, commands: { plain: 'plain' }, ...options, rules });
  assert.ok('ruleSet' in parsed, JSON.stringify(parsed));
  const ruleSet = compileRuleSet(parsed.ruleSet);
  const message = {
    zone: 'inside',
    sender: 'alice@example.org',
    author: 'alice@example.org',
    commands: new Set(['plain']),
    attachments: [],
    ...change,
  } as unknown as MailFacts;
  const recipient = {
    address: 'bob@partner.example',
    isOurs: false,
    possible: { smime: hasCertificate, openpgp: false, pdf: false },
    impossibleBecause: { smime: 'no certificate', openpgp: 'no key', pdf: '' },
  } as unknown as RecipientFacts;
  const view = {
    mail: message,
    recipients: [recipient],
    past: [],
    isPortalCopy: false,
    wordsGiven: ['plain'],
  };
  return decide(() => ruleSet, view)[0]!;
}

describe('a subject command', () => {
  it('does not exempt a message from encryption that another rule requires', () => {
    const plan = planFor([PLAIN, REST]);
    assert.equal(plan.rule, 'rest');
    assert.equal(plan.copies[0]?.protection.encrypt, 'smime');
    assert.match(
      formatReason(plan.reasons.at(-1) ?? ''),
      /ignored: the rule 'plain' would remove the protection/,
    );
    assert.equal(planFor([PLAIN, REST], {}, {}, false).end.kind, 'back-to-sender');
    assert.equal(planFor([PLAIN, rule('stop', { always: true }, { do: 'hold' })]).end.kind, 'hold');
  });

  it('is honoured if it removes no protection', () => {
    const secure = rule('secure', { command: 'plain' }, ENCRYPT);
    const signOnly = rule('open', { direction: 'outgoing' }, { do: 'sign' });
    assert.equal(planFor([secure, signOnly]).rule, 'secure');
    assert.equal(planFor([PLAIN, signOnly]).rule, 'plain');
    assert.equal(planFor([PLAIN]).rule, 'plain');
    assert.equal(planFor([PLAIN, REST], {}, { isEncrypted: true }).rule, 'plain');
  });

  it('may remove protection if the rule set allows it', () => {
    assert.equal(planFor([PLAIN, REST], { commandsMayUnprotect: true }).rule, 'plain');
  });
});

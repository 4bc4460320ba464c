/** Which missing keys are looked up before a decision. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { MailFacts, RecipientFacts } from '#domain/policy/facts.ts';
import { requiredKeys } from '#domain/policy/planning/required-keys.ts';
import { compileRuleSet } from '#domain/policy/rules/compile.ts';
import { parseRuleSet } from '#domain/policy/rules/rule-set.ts';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';

const message = {
  zone: 'inside',
  sender: 'alice@example.org',
  author: 'alice@example.org',
  senderIsOurs: true,
  commands: new Set(),
  isBounce: false,
  header: () => [],
  attachments: [],
} as unknown as MailFacts;
const partner: RecipientFacts = {
  address: 'bob@partner.example',
  isOurs: false,
  enrolled: false,
  possible: { smime: false, openpgp: false, pdf: true },
  impossibleBecause: { smime: 'none', openpgp: 'none', pdf: '' },
  hasPdfPassword: false,
};

function listRequiredKeys(
  rules: readonly object[] | null,
  change: Partial<RecipientFacts> = {},
  facts = message,
) {
  const parsed =
    rules === null ? { ruleSet: DEFAULT_RULE_SET } : parseRuleSet({ version: 1, commands: {}, rules });
  assert.ok('ruleSet' in parsed, JSON.stringify(parsed));
  return requiredKeys(compileRuleSet(parsed.ruleSet), facts, { ...partner, ...change }, []);
}
const rule = (when: object, ...actions: object[]) => ({ name: 'r', when, passes: [{ actions }] });
const encrypt = (...methods: string[]) => ({ do: 'encrypt', methods, otherwise: 'clear' });

describe('a missing key', () => {
  it('is looked up if a domain key may be used and the rule does not allow the kind of key that the recipient has', () => {
    const withOwnCertificate = {
      possible: { smime: true, openpgp: false, pdf: true },
      mayUseDomainKey: true,
    } as const;
    const rules = (...methods: string[]) => [rule({ always: true }, encrypt(...methods))];
    assert.deepEqual(listRequiredKeys(rules('openpgp'), withOwnCertificate), ['openpgp']);
    assert.deepEqual(listRequiredKeys(rules('openpgp', 'smime'), withOwnCertificate), []);
    assert.deepEqual(listRequiredKeys(rules('openpgp'), { possible: withOwnCertificate.possible }), []);
  });

  it('is looked up if a rule would encrypt with it, even one that falls back to sending unencrypted', () => {
    assert.deepEqual(listRequiredKeys(null), ['smime', 'openpgp']);
    assert.deepEqual(listRequiredKeys([rule({ always: true }, encrypt('openpgp'))]), ['openpgp']);
  });

  it('is looked up if a condition tests for it', () => {
    const rules = [
      rule({ possible: 'smime' }, encrypt('smime')),
      { ...rule({ always: true }, { do: 'nothing' }), name: 'last' },
    ];
    assert.deepEqual(listRequiredKeys(rules), ['smime']);
  });

  it('is not looked up if the decision does not depend on it', () => {
    assert.deepEqual(listRequiredKeys([rule({ always: true }, { do: 'nothing' })]), []);
    assert.deepEqual(listRequiredKeys([rule({ always: true }, encrypt('pdf', 'smime'))]), []);
    assert.deepEqual(listRequiredKeys(null, { isOurs: true }), []);
    assert.deepEqual(listRequiredKeys(null, {}, { ...message, zone: 'outside' }), []);
    assert.deepEqual(listRequiredKeys(null, { possible: { smime: false, openpgp: true, pdf: true } }), []);
  });
});

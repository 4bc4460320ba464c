/** Which messages have their attachments moved to webmail, and what happens if that is not possible. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { MailFacts, RecipientFacts } from '#domain/policy/facts.ts';
import { formatReason } from '#domain/policy/reasons.ts';
import { parseRuleSet } from '#domain/policy/rules/rule-set.ts';
import { ruleSetSchemaVersion } from '#domain/policy/rules/rule-set-record.ts';
import { compileRules, mail, partner, planRecipient } from '../facts.ts';

const large: MailFacts = { ...mail, filesBytes: 30_000_000, sizeBytes: 41_000_000 };
const withMailbox: RecipientFacts = { ...partner, possible: { ...partner.possible, webmail: true } };
const buildPasses = (link: object, ...others: object[]) => [
  { actions: [...others, { do: 'linkFiles', above: 20, ...link }] },
];
const plan = (facts: MailFacts, recipient: RecipientFacts, link: object = {}, ...others: object[]) =>
  planRecipient(
    compileRules([{ name: 'x', when: { always: true }, passes: buildPasses(link, ...others) }]),
    facts,
    recipient,
  );

describe('linkFiles', () => {
  it('links attachments whose total size exceeds the limit', () => {
    assert.equal(plan(large, withMailbox).copies[0]?.linksFiles, true);
    assert.equal(plan({ ...large, filesBytes: 20_000_000 }, withMailbox).copies[0]?.linksFiles, undefined);
  });

  it('keeps them attached if the message must not be changed or the recipient has no mailbox', () => {
    const cases: [MailFacts, RecipientFacts][] = [
      [{ ...large, isSealed: true, filesBytes: 0 }, withMailbox],
      [large, { ...withMailbox, isOurs: true }],
      [large, partner],
    ];
    for (const [facts, recipient] of cases) {
      const { copies, reasons } = plan(facts, recipient);
      assert.equal(copies[0]?.linksFiles, undefined);
      assert.match(
        reasons.map(formatReason).join('\n'),
        /attachments (?:stay in the message|cannot be sent by webmail): /,
      );
    }
  });

  it('has no effect if the whole message goes to webmail', () => {
    const encrypt = { do: 'encrypt', methods: ['webmail'], otherwise: 'hold' };
    assert.equal(plan(large, withMailbox, {}, encrypt).copies[0]?.linksFiles, undefined);
  });

  it('bounces or quarantines the message, as the rule says, if webmail is not possible', () => {
    assert.equal(plan(large, partner, { otherwise: 'back-to-sender' }).end.kind, 'back-to-sender');
    assert.equal(plan(large, partner, { otherwise: 'hold' }).end.kind, 'hold');
  });

  it('needs a schema version that older gateways do not support', () => {
    const parsed = parseRuleSet({
      version: 1,
      rules: [{ name: 'x', when: { always: true }, passes: buildPasses({}) }],
    });
    assert.ok('ruleSet' in parsed);
    assert.equal(ruleSetSchemaVersion(parsed.ruleSet), 3);
  });
});

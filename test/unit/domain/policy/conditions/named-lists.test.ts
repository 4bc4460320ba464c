/** Named lists, which any condition that takes patterns can refer to. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ruleOnlyRecipients } from '#domain/policy/analysis/rule-only-recipients.ts';
import type { MailFacts } from '#domain/policy/facts.ts';
import { parseRuleSet } from '#domain/policy/rules/rule-set.ts';
import {
  compileRules,
  conditionHolds,
  conditionWarnings,
  mail,
  partner,
  planRecipient,
  refusal,
} from '../facts.ts';

const lists = {
  board: ['ceo@example.org', 'CFO@Example.org', '.board.example.org', '/^it-\\d+@/'],
  projects: ['Falcon', 'Operation *', '/\\bP-\\d{3}\\b/'],
};

describe('a text in quotation marks', () => {
  it('causes a warning, alone and in a list, because the message would have to contain the marks too', () => {
    const quotationWarning = /quotation marks/;
    for (const text of ['“salary”', '„Gehalt“', '"Operation Sunrise"', '‘pay’', '«paie»']) {
      assert.match(conditionWarnings({ subjectContains: text }), quotationWarning, text);
      assert.match(conditionWarnings({ header: { name: 'X-A', matches: text } }), quotationWarning, text);
      assert.match(conditionWarnings({ attachment: { name: text } }), quotationWarning, text);
      assert.match(
        conditionWarnings({ subjectContains: 'list:words' }, { lists: { words: ['x', text] } }),
        quotationWarning,
        text,
      );
    }
    for (const text of ['salary', "the boss's plan", 'plan “B” of May', '/"a"/'])
      assert.equal(conditionWarnings({ subjectContains: text }), '', text);
  });
});

describe('a list', () => {
  it('works in address conditions, alone and with other patterns', () => {
    const matchesSender = (sender: string, when: unknown): boolean =>
      conditionHolds(when, { lists }, { sender, author: sender });
    for (const sender of [
      'ceo@example.org',
      'cfo@example.org',
      'jo@eu.board.example.org',
      'it-7@example.org',
    ])
      assert.ok(matchesSender(sender, { sender: 'list:board' }), sender);
    assert.ok(!matchesSender('alice@example.org', { sender: 'list:board' }));
    for (const patterns of [
      'list:board, jo@example.org',
      'Jo@example.org list:Board',
      ['list:board', 'jo@example.org'],
      'list:board, Jo Doe <jo@example.org>',
    ])
      for (const sender of ['ceo@example.org', 'jo@example.org'])
        assert.ok(matchesSender(sender, { sender: patterns }), `${patterns}: ${sender}`);
  });

  it('works in text conditions', () => {
    const matchesSubject = (subject: string): boolean =>
      conditionHolds({ subjectContains: 'list:projects' }, { lists }, { subject });
    assert.equal(matchesSubject('Re: falcon'), true);
    assert.equal(matchesSubject('An operation in May'), true);
    assert.equal(matchesSubject('about P-123'), true);
    assert.equal(matchesSubject('P-12'), false);
    assert.equal(matchesSubject('Lunch'), false);
    const facts: Partial<MailFacts> = {
      header: () => ['Operation X'],
      attachments: [{ name: 'falcon', type: 'text/plain' }],
      labels: [{ guid: 'x', name: 'FALCON' }],
    };
    assert.ok(conditionHolds({ header: { name: 'X-Project', matches: 'list:projects' } }, { lists }, facts));
    assert.ok(conditionHolds({ attachment: { name: 'list:projects' } }, { lists }, facts));
    assert.ok(conditionHolds({ label: 'list:projects' }, { lists }, facts));
  });

  it('is rejected with its location if it is missing or empty', () => {
    assert.equal(
      refusal({ any: [{ sender: 'list:bord' }] }, { lists }),
      "rules.0.when.any.0: unknown list 'bord'",
    );
    assert.match(refusal({ sender: ['a@example.org', 'list:board'] }), /unknown list 'board'/);
    assert.match(refusal({ subjectContains: 'list:x' }, { lists }), /unknown list 'x'/);
    assert.match(refusal({ header: { name: 'X', matches: 'list:x' } }, { lists }), /unknown list 'x'/);
    assert.equal(refusal({ always: true }, { lists: { board: [] } }), 'lists.board: is empty');
    assert.match(refusal({ always: true }, { lists: { 'The board': ['a'] } }), /^lists\.The board: /);
    assert.match(refusal({ always: true }, { lists: { a: ['x', '/(/'] } }), /^lists\.a\.1: .*not a regular/);
    assert.match(
      refusal({ always: true }, { lists: { a: ['list:b'], b: ['x'] } }),
      /^lists\.a\.0: lists cannot be nested/,
    );
  });

  it('warns about entries that no address can match', () => {
    assert.match(
      conditionWarnings({ sender: 'list:projects' }, { lists }),
      /list 'projects': 'operation \*' can never match/,
    );
    assert.equal(conditionWarnings({ sender: 'list:board' }, { lists }), '');
  });

  it('is not recognised in a rule set without lists, where `list:` is literal text', () => {
    assert.ok(
      conditionHolds({ subjectContains: 'list:projects' }, {}, { subject: 'the list:projects of May' }),
    );
    assert.ok(conditionHolds({ header: { name: 'X', matches: 'list:a' } }, {}, { header: () => ['list:a'] }));
  });

  it('is expanded when the recipients that need no mailbox are collected from the rules', () => {
    const elsewhere = [{ deliverTo: 'desk@example.org', actions: [{ do: 'nothing' }] }];
    const rules = [{ name: 'desk', when: { recipient: 'list:old' }, passes: elsewhere }];
    const parsed = parseRuleSet({ version: 1, lists: { old: ['a@example.org', 'b@example.org'] }, rules });
    assert.ok('ruleSet' in parsed);
    assert.deepEqual(ruleOnlyRecipients(parsed.ruleSet), ['a@example.org', 'b@example.org']);
  });

  it('with 20,000 entries is searched 100,000 times in under two seconds of CPU time', () => {
    const addresses = Array.from({ length: 20_000 }, (_, i) => `person${i}@example.org`);
    const compiled = compileRules(
      Array.from({ length: 1000 }, (_, i) => ({
        name: `${i}`,
        when: { all: [{ sender: 'list:staff' }, { subjectContains: `never ${i}` }] },
        passes: [{ actions: [{ do: 'nothing' }] }],
      })),
      { lists: { staff: addresses } },
    );
    const facts = { ...mail, sender: 'person19999@example.org' };
    const started = process.cpuUsage();
    for (let i = 0; i < 100; i++) planRecipient(compiled, facts, partner);
    const { user } = process.cpuUsage(started);
    // 100,000 lookups. A linear search would need 2,000,000,000 comparisons and take many seconds.
    assert.ok(user < 2_000_000, `${user} µs`);
  });
});

/** A rule that asks the sender withholds a doubtful recipient's copies, and changes nothing else. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { OVERRIDES } from '#domain/policy/overrides.ts';
import { asIfConfirmed } from '#domain/policy/planning/plan-questions.ts';
import { requiredSearches } from '#domain/policy/planning/required-content.ts';
import { formatReason } from '#domain/policy/reasons.ts';
import { compileRuleSet } from '#domain/policy/rules/compile.ts';
import { parseRuleSet } from '#domain/policy/rules/rule-set.ts';
import { ruleSetSchemaVersion } from '#domain/policy/rules/rule-set-record.ts';
import { fuzzSeed } from '#test/support/fault/mutation.ts';
import { compileRules, mail, partner, planRecipient, ruleProblems } from '../facts.ts';
import { randomMail, randomRecipient, randomRuleSet } from '../random-rule-set.ts';

const rule = (name, when, ...actions) => ({ name, when, passes: [{ actions }] });
const encrypt = (otherwise) => ({ do: 'encrypt', methods: ['smime'], otherwise });

const DOUBTS = { any: [{ lookAlike: true }, { visibleRecipientsOver: 5 }] };
const ASK = rule('ask', DOUBTS, { do: 'askSender' });
const SECURE = rule('secure', { command: 'secure' }, encrypt('back-to-sender'));
const REST = rule('rest', { always: true }, { do: 'nothing' });

const SUGGESTION = 'bob@partners.example';
const KNOWN = { isKnown: true };
const NEW = { isKnown: false };
const LOOK_ALIKE = { isKnown: false, lookAlike: { suggestion: SUGGESTION } };
const ADDRESS_QUESTION = { topic: 'address', doubt: 'look-alike', suggestion: SUGGESTION };
const LONG_LIST = { visibleExternalCount: 6 };
const ORDINARY = { commands: new Set() };

function plan({ rules = [SECURE, REST, ASK], message = {}, question, past, ...recipient } = {}) {
  const facts = { channel: 'page', canBounce: true, answers: {}, askedAtMs: 0, ...question };
  return planRecipient(
    compileRules(rules, { commands: { secure: 'secure' } }),
    { ...mail, commands: new Set(['secure']), ...message },
    { ...partner, correspondent: LOOK_ALIKE, question: facts, ...recipient },
    past,
  );
}

const outcome = ({ end, copies }) =>
  end.kind === 'delivered'
    ? (copies[0].protection.encrypt ?? 'unencrypted')
    : (end.failure ?? end.reason ?? end.kind);

describe('what is asked', () => {
  it('withholds a protected message to a look-alike, wherever the rule stands', () => {
    for (const rules of [
      [ASK, SECURE, REST],
      [SECURE, REST, ASK],
    ]) {
      const withheld = plan({ rules });
      assert.equal(outcome(withheld), 'awaits-sender');
      assert.deepEqual(withheld.copies, []);
      assert.deepEqual(withheld.questions, [ADDRESS_QUESTION]);
      assert.equal(outcome(asIfConfirmed(withheld)), 'smime');
    }
  });

  it('keeps the suggestion out of the trace', () => {
    assert.doesNotMatch(plan().reasons.map(formatReason).join(), /partners\.example/);
  });

  it('asks about a first contact only if the rule says so', () => {
    assert.equal(outcome(plan({ correspondent: NEW })), 'smime');
    const rules = [SECURE, REST, rule('ask', { firstContact: true }, { do: 'askSender' })];
    assert.deepEqual(plan({ rules, correspondent: NEW }).questions, [
      { topic: 'address', doubt: 'first-contact' },
    ]);
    assert.deepEqual(plan({ rules }).questions, [ADDRESS_QUESTION]);
    assert.equal(outcome(plan({ rules, correspondent: KNOWN })), 'smime');
  });

  it('asks about a list above the limit, unless the author has confirmed it before', () => {
    assert.deepEqual(plan({ correspondent: KNOWN, message: LONG_LIST }).questions, [
      { topic: 'list', count: 6 },
    ]);
    assert.equal(outcome(plan({ correspondent: KNOWN, message: { visibleExternalCount: 5 } })), 'smime');
    assert.equal(
      outcome(plan({ correspondent: { ...KNOWN, isListConfirmed: true }, message: LONG_LIST })),
      'smime',
    );
  });

  it('asks about unprotected or opportunistically encrypted mail only with `about: all`', () => {
    const ifPossible = rule('rest', { always: true }, encrypt('clear'));
    const askAll = rule('ask', DOUBTS, { do: 'askSender', about: 'all' });
    assert.equal(outcome(plan({ message: ORDINARY })), 'unencrypted');
    assert.equal(outcome(plan({ rules: [ifPossible, ASK], message: ORDINARY })), 'smime');
    assert.equal(
      outcome(plan({ rules: [ifPossible, ASK] })),
      'awaits-sender',
      'the keyword makes it protected',
    );
    assert.equal(outcome(plan({ rules: [REST, askAll], message: ORDINARY })), 'awaits-sender');
  });

  it('does not let a confirmed list settle another condition of the rule', () => {
    const when = { any: [{ visibleRecipientsOver: 5 }, { subjectContains: 'Hello' }] };
    const rules = [SECURE, REST, rule('ask', when, { do: 'askSender' })];
    const correspondent = { ...KNOWN, isListConfirmed: true };
    assert.deepEqual(plan({ rules, correspondent, message: LONG_LIST }).questions, [
      { topic: 'address', doubt: 'rule' },
    ]);
  });

  it("withholds the author's keys from a look-alike who has no key", () => {
    const options = { possible: { smime: false }, message: { commands: new Set(['secure', 'send_keys']) } };
    assert.ok(plan({ ...options, correspondent: KNOWN }).keysApart);
    assert.equal(plan(options).keysApart, undefined);
    assert.equal(outcome(plan(options)), 'awaits-sender');
  });

  it('never asks about an internal recipient', () => {
    const always = rule('ask', { always: true }, { do: 'askSender', about: 'all' });
    assert.equal(outcome(plan({ rules: [REST, always], isOurs: true })), 'unencrypted');
    assert.deepEqual(plan({ rules: [REST, always], correspondent: KNOWN }).questions, [
      { topic: 'address', doubt: 'rule' },
    ]);
  });

  it('only counts in monitor mode', () => {
    const counted = plan({ rules: [SECURE, REST, { ...ASK, monitor: true }] });
    assert.equal(outcome(counted), 'smime');
    assert.ok(counted.reasons.some(({ code }) => code === 'monitor.would.ask'));
  });

  it('searches the content for a rule that tests it', () => {
    const when = {
      all: [{ firstContact: true }, { content: { words: ['diagnosis'], unreadable: 'match' } }],
    };
    const ruleSet = compileRules([REST, rule('ask', when, { do: 'askSender', about: 'all' })]);
    assert.equal(requiredSearches(ruleSet, mail, partner, []).length, 1);
  });
});

describe('without the history', () => {
  const need = (options) => plan({ correspondent: undefined, ...options }).needsCorrespondents;

  it('is required for protected mail, and for an ordinary rule that depends on it', () => {
    assert.equal(need({}), 'required');
    const hold = rule('hold', { firstContact: true }, { do: 'hold' });
    assert.equal(need({ rules: [hold, REST], message: ORDINARY }), 'required');
  });

  it("asks about an unknown address while a gateway's part is out of reach", () => {
    const { questions, reasons } = plan({ correspondent: { ...NEW, isUncertain: true } });
    assert.deepEqual(questions, [{ topic: 'address', doubt: 'rule' }]);
    assert.ok(reasons.some(({ code }) => code === 'step.question.uncertain'));
  });

  it('delays neither unprotected mail nor monitor mode', () => {
    assert.equal(need({ message: ORDINARY }), undefined);
    assert.equal(need({ rules: [SECURE, REST, { ...ASK, monitor: true }] }), 'optional');
  });
});

describe('answers', () => {
  const answered = (answers, options = {}) =>
    plan({ ...options, question: { answers, ...options.question } });
  const firstDecision = {
    rule: 'secure',
    passes: SECURE.passes,
    encrypted: [{ encrypt: 'smime', headers: 'copied' }],
    questions: [{ topic: 'address', doubt: 'look-alike' }],
  };

  it('each settles only its own question', () => {
    assert.equal(outcome(answered({ address: 'send' })), 'smime');
    assert.equal(outcome(answered({ list: 'send' })), 'awaits-sender');
    assert.deepEqual(answered({ address: 'send' }, { message: LONG_LIST }).questions, [
      { topic: 'list', count: 6 },
    ]);
    assert.deepEqual(answered({ address: 'send', list: 'send' }, { message: LONG_LIST }).confirmed, [
      'address',
      'list',
    ]);
  });

  it('a refusal holds against an operator, and after the doubt has gone', () => {
    assert.equal(outcome(answered({ address: 'discard' }, { past: [OVERRIDES.recipientCheck] })), 'deleted');
    assert.equal(outcome(answered({ address: 'discard' }, { correspondent: KNOWN })), 'deleted');
  });

  it('a question stays open, and the message protected, when the rules and the history change', () => {
    const later = { rules: [REST], correspondent: KNOWN, firstDecision };
    assert.equal(outcome(plan(later)), 'awaits-sender');
    assert.equal(outcome(answered({ address: 'send' }, later)), 'smime');
    assert.equal(outcome(plan({ ...later, past: [OVERRIDES.recipientCheck] })), 'smime');
    assert.equal(outcome(plan({ ...later, past: [OVERRIDES.firstDecision, 'ask'] })), 'awaits-sender');
  });

  it('a reminder has the suggestion only while the history still has it', () => {
    assert.deepEqual(plan({ firstDecision }).questions, [ADDRESS_QUESTION]);
    assert.deepEqual(plan({ firstDecision, correspondent: NEW }).questions, firstDecision.questions);
  });

  it('without one, the message bounces, or else stays quarantined', () => {
    assert.equal(outcome(answered({ address: 'expired' })), 'recipient-not-confirmed');
    assert.equal(outcome(plan({ question: { channel: 'code' } })), 'confirmation-needed');
    for (const question of [
      { answers: { address: 'expired' }, canBounce: false },
      { channel: 'code', canBounce: false },
      { channel: 'none' },
    ])
      assert.equal(outcome(plan({ question })), 'unconfirmed-recipient');
  });
});

it('the action stands alone in its rule, and needs gateways that know it', () => {
  assert.match(
    ruleProblems([rule('ask', DOUBTS, { do: 'askSender' }, { do: 'acknowledge' })]),
    /only the action askSender/,
  );
  assert.match(
    ruleProblems([{ ...ASK, passes: [...REST.passes, ...ASK.passes] }]),
    /only the action askSender/,
  );
  assert.equal(
    ruleSetSchemaVersion(compileRules([rule('ask', { always: true }, { do: 'askSender' })]).source),
    9,
  );
});

it('under any rules, a confirmed message gets the copies that it would get without the question', () => {
  const ask = compileRules([rule('ask', DOUBTS, { do: 'askSender', about: 'all' })]).source.rules;
  let withheld = 0;
  const property = fc.property(randomRuleSet, randomMail, randomRecipient, (input, message, facts) => {
    const { ruleSet: source } = parseRuleSet({ ...input, rules: [...input.rules, REST] });
    if (!source) return;
    const asking = compileRuleSet({ ...source, rules: [...ask, ...source.rules] });
    const recipient = { ...facts, correspondent: LOOK_ALIKE };
    const expected = planRecipient(compileRuleSet(source), message, recipient);
    const open = planRecipient(asking, message, recipient);
    if (open.questions) withheld += 1;
    assert.deepEqual(open.copies, open.questions ? [] : expected.copies);
    const question = { channel: 'page', canBounce: true, answers: { address: 'send' }, askedAtMs: 0 };
    const { copies, end } = planRecipient(asking, message, { ...recipient, question });
    assert.deepEqual({ copies, end }, { copies: expected.copies, end: expected.end });
  });
  fc.assert(property, { seed: fuzzSeed(20_270_108), numRuns: 1000 });
  assert.ok(withheld > 10, `only ${withheld} messages were withheld`);
});

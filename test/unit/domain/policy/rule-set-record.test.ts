import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { encodeEvent } from '#domain/kernel/decider.ts';
import { formatOf } from '#domain/kernel/log-format.ts';
import { DEFAULT_RULE_BOOK, defaultRuleBookIn } from '#domain/policy/default-rule-set.ts';
import { type RuleBook, readRuleBook } from '#domain/policy/rule-set.ts';
import { type RuleBookEvent, ruleBookDecider } from '#domain/policy/rule-set-record.ts';

const at = 1_000;
const saved: RuleBookEvent = { type: 'RuleBookDraftSaved', book: DEFAULT_RULE_BOOK, at };
const stateAfter = (...events: RuleBookEvent[]) =>
  events.reduce(ruleBookDecider.evolve, ruleBookDecider.zero);

describe('the rule book', () => {
  it('is published as the whole draft that was saved', () => {
    const decision = ruleBookDecider.decide({ type: 'PublishRuleBookDraft', at }, stateAfter(saved));
    assert.deepEqual(decision, {
      kind: 'accepted',
      events: [{ type: 'RuleBookPublished', book: DEFAULT_RULE_BOOK, at }],
    });
  });

  it('cannot be published without a draft', () => {
    const published: RuleBookEvent = { type: 'RuleBookPublished', book: DEFAULT_RULE_BOOK, at };
    const decision = ruleBookDecider.decide(
      { type: 'PublishRuleBookDraft', at },
      stateAfter(saved, published),
    );
    assert.deepEqual(decision, { kind: 'refused', refusal: 'no-draft' });
  });

  it('is never saved when it is wrong', () => {
    const book = { version: 1, commands: {}, rules: [{ name: '' }] } as unknown as RuleBook;
    const decision = ruleBookDecider.decide({ type: 'SaveRuleBookDraft', book, at }, stateAfter());
    assert.deepEqual(decision, { kind: 'refused', refusal: 'malformed' });
  });

  it('is published with a rule that cannot hold, as an older version has saved it', () => {
    const [rule, ...rules] = DEFAULT_RULE_BOOK.rules;
    const book = { ...DEFAULT_RULE_BOOK, rules: [{ ...rule!, when: { sender: 'Jo Doe' } }, ...rules] };
    const old = stateAfter({ type: 'RuleBookDraftSaved', book, at });
    assert.deepEqual(old.draft?.book, book);
    const decision = ruleBookDecider.decide({ type: 'PublishRuleBookDraft', at }, old);
    assert.deepEqual(decision, { kind: 'accepted', events: [{ type: 'RuleBookPublished', book, at }] });
  });

  it('records nothing when there is no draft to discard', () => {
    const decision = ruleBookDecider.decide({ type: 'DiscardRuleBookDraft', at }, stateAfter());
    assert.deepEqual(decision, { kind: 'accepted', events: [] });
  });

  it('is written in the older schema as long as it has none of the newer words', () => {
    const schemaOf = (book: RuleBook): number =>
      encodeEvent(ruleBookDecider, { type: 'RuleBookPublished', book, at }).schema;
    const older = defaultRuleBookIn(2);
    assert.ok('book' in readRuleBook(older));
    assert.deepEqual([schemaOf(DEFAULT_RULE_BOOK), schemaOf(older)], [2, 1]);
    assert.equal(schemaOf({ ...older, meetingRequests: 'signed' }), 2);
    // The words as text of a user are not meant.
    const commands = { quoted: '"isBounce": "tagSubject":"problems"' };
    assert.equal(schemaOf({ ...older, commands }), 1);
  });

  it('waits for all gateways if it has commands that an older one would ignore', () => {
    const formatWith = (secure: string | string[]): number | null => {
      const book = { ...DEFAULT_RULE_BOOK, commands: { secure } };
      return formatOf(encodeEvent(ruleBookDecider, { type: 'RuleBookPublished', book, at }));
    };
    assert.deepEqual(
      ['secure', '[secure]', ['secure', ' [Secure]'], '~secure'].map(formatWith),
      [3, 4, 4, 4],
    );
  });
});

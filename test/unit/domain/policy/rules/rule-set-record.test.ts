/** Saving and publishing a rule set in the event log. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { encodeEvent } from '#domain/kernel/decider.ts';
import { findLogFormat } from '#domain/kernel/log-format.ts';
import { parseRuleSet, type RuleSet } from '#domain/policy/rules/rule-set.ts';
import { type RuleSetEvent, ruleSetDecider } from '#domain/policy/rules/rule-set-record.ts';
import { DEFAULT_RULE_SET, defaultRuleSetForFormat } from '#domain/policy/templates/default-rule-set.ts';

const at = 1_000;
const saved: RuleSetEvent = { type: 'RuleBookDraftSaved', book: DEFAULT_RULE_SET, at };
const stateAfter = (...events: RuleSetEvent[]) =>
  events.reduce(ruleSetDecider.evolve, ruleSetDecider.initialState);

describe('the rule set', () => {
  it('is published as the whole draft that was saved', () => {
    const decision = ruleSetDecider.decide({ type: 'PublishRuleSetDraft', at }, stateAfter(saved));
    assert.deepEqual(decision, {
      kind: 'accepted',
      events: [{ type: 'RuleBookPublished', book: DEFAULT_RULE_SET, at }],
    });
  });

  it('cannot be published without a draft', () => {
    const published: RuleSetEvent = { type: 'RuleBookPublished', book: DEFAULT_RULE_SET, at };
    const decision = ruleSetDecider.decide({ type: 'PublishRuleSetDraft', at }, stateAfter(saved, published));
    assert.deepEqual(decision, { kind: 'refused', refusal: 'no-draft' });
  });

  it('is never saved if it is invalid', () => {
    const ruleSet = { version: 1, commands: {}, rules: [{ name: '' }] } as unknown as RuleSet;
    const decision = ruleSetDecider.decide({ type: 'SaveRuleSetDraft', book: ruleSet, at }, stateAfter());
    assert.deepEqual(decision, { kind: 'refused', refusal: 'malformed' });
  });

  it('is published with a rule that can never match, as saved by an older version', () => {
    const [rule, ...rules] = DEFAULT_RULE_SET.rules;
    const ruleSet = { ...DEFAULT_RULE_SET, rules: [{ ...rule!, when: { sender: 'Jo Doe' } }, ...rules] };
    const old = stateAfter({ type: 'RuleBookDraftSaved', book: ruleSet, at });
    assert.deepEqual(old.draft?.book, ruleSet);
    const decision = ruleSetDecider.decide({ type: 'PublishRuleSetDraft', at }, old);
    assert.deepEqual(decision, {
      kind: 'accepted',
      events: [{ type: 'RuleBookPublished', book: ruleSet, at }],
    });
  });

  it('records nothing when there is no draft to discard', () => {
    const decision = ruleSetDecider.decide({ type: 'DiscardRuleSetDraft', at }, stateAfter());
    assert.deepEqual(decision, { kind: 'accepted', events: [] });
  });

  it('is written in the older schema as long as it uses no newer features', () => {
    const getSchema = (ruleSet: RuleSet): number =>
      encodeEvent(ruleSetDecider, { type: 'RuleBookPublished', book: ruleSet, at }).schema;
    const older = defaultRuleSetForFormat(2);
    assert.ok('ruleSet' in parseRuleSet(older));
    assert.equal(getSchema(DEFAULT_RULE_SET), 2);
    assert.equal(getSchema(older), 1);
    assert.equal(getSchema({ ...older, meetingRequests: 'signed' }), 2);
    // The same words inside user-supplied text do not count.
    const commands = { quoted: '"isBounce": "tagSubject":"problems"' };
    assert.equal(getSchema({ ...older, commands }), 1);
  });

  it('needs a newer log format if it has commands that an older gateway would ignore', () => {
    const formatWith = (secure: string | string[]): number | null => {
      const ruleSet = { ...DEFAULT_RULE_SET, commands: { secure } };
      return findLogFormat(encodeEvent(ruleSetDecider, { type: 'RuleBookPublished', book: ruleSet, at }));
    };
    assert.equal(formatWith('secure'), 3);
    assert.equal(formatWith('[secure]'), 4);
    assert.equal(formatWith(['secure', ' [Secure]']), 4);
    assert.equal(formatWith('~secure'), 4);
  });
});

/** The mail that a rule set does not cover. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Condition } from '#domain/policy/conditions/condition.ts';
import { coverageGaps } from '#domain/policy/rules/coverage.ts';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';

const gaps = (...conditions: Condition[]): string[] =>
  coverageGaps({
    rules: conditions.map((when, i) => ({ name: `${i}`, when, passes: [{ actions: [{ do: 'hold' }] }] })),
  }).map(({ direction, covered }) => `${direction}: ${covered}`);

describe('a rule set', () => {
  it('with a catch-all rule for each direction has no gap', () => {
    assert.deepEqual(coverageGaps(DEFAULT_RULE_SET), []);
    assert.deepEqual(gaps({ always: true }), []);
    assert.deepEqual(gaps({ direction: 'incoming' }, { not: { direction: 'incoming' } }), []);
    assert.deepEqual(gaps({ any: [{ isSigned: true }, { all: [] }] }), []);
  });

  it('gets a warning for a direction in which all mail would bounce', () => {
    assert.deepEqual(gaps({ direction: 'outgoing' }), ['incoming: none', 'internal: none']);
    assert.deepEqual(gaps({ not: { direction: 'incoming' } }), ['incoming: none']);
    assert.deepEqual(
      gaps({ all: [{ direction: 'incoming' }, { any: [] }] }, { not: { direction: 'incoming' } }),
      ['incoming: none'],
    );
  });

  it('gets a warning for a direction that is only partly covered', () => {
    const fromOnePartner: Condition = { all: [{ direction: 'incoming' }, { sender: 'partner.example' }] };
    assert.deepEqual(gaps(fromOnePartner, { not: { direction: 'incoming' } }), ['incoming: some']);
  });
});

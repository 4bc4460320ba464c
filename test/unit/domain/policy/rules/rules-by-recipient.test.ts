/** Which rules are considered for an address. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Condition } from '#domain/policy/conditions/condition.ts';
import { compileNamedLists } from '#domain/policy/conditions/named-lists.ts';
import { indexRulesByRecipient } from '#domain/policy/rules/rules-by-recipient.ts';

const ruleIndexesFor = (conditions: readonly Condition[], address: string): number[] =>
  indexRulesByRecipient(
    conditions.map((when) => ({ name: 'x', when, passes: [] })),
    compileNamedLists({ some: ['c@example.org'] }),
  )(address);

describe('the rules for an address', () => {
  it('exclude those that name only other addresses, and keep their order', () => {
    const conditions: Condition[] = [
      { recipient: 'b@example.org, A@Example.org' },
      { recipient: 'b@example.org' },
      { always: true },
      { all: [{ direction: 'incoming' }, { recipient: ['b@example.org'] }] },
      { all: [{ direction: 'incoming' }, { recipient: 'a@example.org' }] },
    ];
    assert.deepEqual(ruleIndexesFor(conditions, 'a@example.org'), [0, 2, 4]);
  });

  it('include all whose patterns are not exact addresses', () => {
    const patterns = ['example.org', '@example.org', '.org', '?@example.org', '/^c@ex/', 'list:some'];
    const conditions: Condition[] = [
      ...patterns.map((pattern) => ({ recipient: ['b@example.org', pattern] })),
      { not: { recipient: 'b@example.org' } },
      { any: [{ recipient: 'b@example.org' }, { always: true }] },
    ];
    assert.deepEqual(ruleIndexesFor(conditions, 'c@example.org'), [...conditions.keys()]);
  });
});

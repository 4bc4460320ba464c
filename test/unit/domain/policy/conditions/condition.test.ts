/** Properties of every condition kind, including future ones. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { CONDITION_KINDS } from '#domain/policy/conditions/condition.ts';
import { parseRuleSet } from '#domain/policy/rules/rule-set.ts';
import de from '#locales/de/conditions.json' with { type: 'json' };
import en from '#locales/en/conditions.json' with { type: 'json' };
import nl from '#locales/nl/conditions.json' with { type: 'json' };

const listPlaceholders = (texts: object): [string, string[]][] =>
  Object.entries(texts).flatMap(([name, entry]): [string, string[]][] =>
    typeof entry === 'string'
      ? [[name, [...entry.matchAll(/\{\{(\w+)\}\}/g)].map(([, placeholder]) => placeholder!).sort()]]
      : listPlaceholders(entry),
  );

describe('each kind of condition', () => {
  for (const [kind, { begin }] of Object.entries(CONDITION_KINDS)) {
    it(`${kind}: has the same placeholders in every language, and a valid initial value`, () => {
      const key = kind as keyof typeof CONDITION_KINDS;
      for (const translation of [de, nl])
        assert.deepEqual(listPlaceholders(translation[key]), listPlaceholders(en[key]));
      // A value that the operator must supply is initially empty.
      if (begin === '' || (Array.isArray(begin) && begin.length === 0)) return;
      const rule = { name: 'x', when: { [kind]: begin }, passes: [{ actions: [{ do: 'hold' }] }] };
      assert.ok('ruleSet' in parseRuleSet({ version: 1, rules: [rule] }));
    });
  }
});

describe('docs/reference/rule-conditions.md', () => {
  const reference = readFileSync('docs/reference/rule-conditions.md', 'utf8');
  for (const kind of Object.keys(CONDITION_KINDS))
    it(`explains ${kind}`, () => assert.match(reference, new RegExp(`^\\| .*\`${kind}\\b.* \\|`, 'm')));
});

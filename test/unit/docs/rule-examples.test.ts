/** Checks that each example in the rules guide has its documented result, and that every condition and action has an example. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { ACTION_NAMES } from '#domain/policy/actions.ts';
import { CONDITION_WORDS, decide, examplesOf } from './rule-examples.ts';

const examples = examplesOf(readFileSync('docs/guides/rules.md', 'utf8'));

describe('docs/guides/rules.md', () => {
  for (const example of examples)
    it(`line ${example.line}: ${example.words} ${example.result ?? ''}`, async () => {
      const { rule, told } = await decide(example);
      if (example.result === null) assert.equal(rule, 'x', told);
      else assert.ok(told.includes(example.result), told);
    });

  for (const example of examplesOf(readFileSync('docs/guides/migration.md', 'utf8')))
    it(`migration.md, line ${example.line}: ${example.words} ${example.result}`, async () => {
      const { told } = await decide(example);
      assert.ok(example.result !== null && told.includes(example.result), told);
    });

  it('has an example of each condition and action', () => {
    const written = examples.map(({ book }) => JSON.stringify(book)).join('\n');
    const wanted = [
      ...CONDITION_WORDS.map((word) => `"${word}":`),
      ...ACTION_NAMES.map((word) => `"do":"${word}"`),
    ];
    assert.deepEqual(
      wanted.filter((word) => !written.includes(word)),
      [],
    );
  });
});

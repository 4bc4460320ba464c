/** Checks that each example of a rule in the manual has its documented result, and that every condition and action has one. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { ACTION_NAMES } from '#domain/policy/actions.ts';
import { CONDITION_WORDS, decide, extractExamples } from './rule-examples.ts';

const PAGES = [
  'docs/guides/rules.md',
  'docs/reference/protected-conversations.md',
  'docs/reference/rule-actions.md',
  'docs/reference/rule-conditions.md',
  'docs/reference/rule-options.md',
  'docs/reference/security-status.md',
  'docs/reference/subject-commands.md',
];
const examples = PAGES.flatMap((page) =>
  extractExamples(readFileSync(page, 'utf8')).map((example) => ({ ...example, page })),
);

describe('the rule examples in the manual', () => {
  it('are found on every listed page', () => {
    assert.deepEqual([...new Set(examples.map(({ page }) => page))], PAGES);
  });

  for (const example of examples)
    it(`${example.page}:${example.line}: ${example.words} ${example.result ?? ''}`, async () => {
      const { rule, output } = await decide(example);
      // An example without a stated result must match its own rule, which is named x.
      if (example.result === null) assert.equal(rule, 'x', output);
      else assert.ok(output.includes(example.result), output);
    });

  for (const example of extractExamples(readFileSync('docs/guides/migration.md', 'utf8')))
    it(`migration.md, line ${example.line}: ${example.words} ${example.result}`, async () => {
      const { output } = await decide(example);
      assert.ok(example.result !== null && output.includes(example.result), output);
    });

  it('cover every condition and action', () => {
    const allRuleSets = examples.map(({ book }) => JSON.stringify(book)).join('\n');
    const required = [
      ...CONDITION_WORDS.map((word) => `"${word}":`),
      ...ACTION_NAMES.map((word) => `"do":"${word}"`),
    ];
    assert.deepEqual(
      required.filter((word) => !allRuleSets.includes(word)),
      [],
    );
  });
});

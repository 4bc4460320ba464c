/** The linear regular expression matcher gives the same results as JavaScript's, in time linear in the input. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { linearRegExp } from '#domain/kernel/text/linear-regexp.ts';

const SEED = 4711; // Fixed, so that every run tests the same expressions.

const assertSameAsRegExp = (source: string, text: string): void => {
  const matches = linearRegExp(source);
  assert.ok(matches, source);
  assert.equal(matches(text), new RegExp(source, 'iu').test(text), `/${source}/ on ${JSON.stringify(text)}`);
};

const atom = fc.constantFrom(
  'a',
  'b',
  'B',
  'ß',
  'ſ',
  '.',
  '-',
  '\\d',
  '\\w',
  '\\W',
  '\\s',
  '[ab]',
  '[^a\\]]',
  '\\p{L}',
  '\\.',
  '\\u{1F600}',
  '\\x61',
  '^',
  '$',
  '\\b',
  '\\B',
);
const isAssertion = (part: string): boolean => /^(?:\^|\$|\\b|\\B)$/i.test(part);
const quantifier = fc.constantFrom('', '', '', '*', '+', '?', '{2}', '{1,3}', '{2,}', '*?', '{0,1}?');
const { expression } = fc.letrec<{ expression: string; sequence: string; part: string }>((tie) => ({
  expression: fc.array(tie('sequence'), { minLength: 1, maxLength: 3 }).map((all) => all.join('|')),
  sequence: fc.array(tie('part'), { maxLength: 4 }).map((all) => all.join('')),
  part: fc
    .tuple(
      fc.oneof(
        { maxDepth: 3 },
        atom,
        tie('expression').map((inner) => `(${inner})`),
      ),
      quantifier,
    )
    .map(([term, times]) => (isAssertion(term) ? term : term + times)),
}));
const text = fc.array(
  fc.constantFrom('a', 'b', 'A', 's', 'k', 'ß', '1', ' ', '-', '.', ']', '_', '😀', '\n'),
  { maxLength: 12 },
);

describe('a linear regular expression', () => {
  it('matches what JavaScript matches', async () => {
    await fc.assert(
      fc.property(expression, text, (source, characters) => assertSameAsRegExp(source, characters.join(''))),
      { seed: SEED, numRuns: 1500 },
    );
  });

  it('supports named groups and characters from all planes', () => {
    for (const source of ['(?<year>\\d{4})-(?:0[1-9]|1[0-2])', '\\ud83d\\ude00', '[😀-😂]$', '\\/x\\/', ''])
      for (const sample of ['in 2026-12', '2026-13', 'x 😀', '😁', '/x/']) assertSameAsRegExp(source, sample);
  });

  it('stays fast on expressions that cause catastrophic backtracking elsewhere', () => {
    const line = `${'a'.repeat(100_000)}!`;
    const started = process.cpuUsage();
    for (const source of [
      'a*a*a*a*b',
      '(a+)+$',
      '(a|a)*b',
      '(a|aa)+$',
      '^(\\w|\\d|a)*$',
      '(.*)(.*)(.*)(.*)x',
    ])
      assert.equal(linearRegExp(source)?.(line), false, source);
    // JavaScript would effectively never finish some of these.
    assert.ok(process.cpuUsage(started).user < 10_000_000);
  });

  it('is rejected if it is too large', () => {
    assert.equal(linearRegExp('(.{1,1000}){1000}'), null);
    assert.equal(linearRegExp('a{99999999}'), null);
    assert.ok(linearRegExp('.{1,4000}x'));
  });
});

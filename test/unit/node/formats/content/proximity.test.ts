/** With `near`, a word counts only close to a supporting word. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import * as fc from 'fast-check';
import { content } from '#domain/policy/conditions/content-condition.ts';
import { compileNamedLists } from '#domain/policy/conditions/named-lists.ts';
import { contentQueryProblems, resolveContentQuery } from '#domain/policy/conditions/raw-content-query.ts';
import { combineQueries } from '#domain/policy/content/combined-query.ts';
import { formatReason } from '#domain/policy/reasons.ts';
import { loadContentMatcher } from '#node/formats/content/load-matcher.ts';

const LISTS = compileNamedLists({ people: ['patient', '/mr [a-z]+/'] });
type WrittenQuery = Parameters<typeof resolveContentQuery>[0];

async function countWords(written: WrittenQuery, ...texts: string[]): Promise<number> {
  const scan = (await loadContentMatcher(resolveContentQuery(written, LISTS))).scan();
  for (const text of texts) {
    scan.write(text);
    scan.end();
  }
  return scan.counts().words ?? 0;
}

it('counts a word before or after a supporting word or pattern, in the same text', async () => {
  const query = { words: ['asthma', 'gout', '/F\\d\\d/'], near: ['list:people'] };
  assert.equal(await countWords(query, 'The patient has asthma'), 1);
  assert.equal(await countWords(query, 'Asthma, gout and F32: Mr Lee'), 3);
  assert.equal(await countWords(query, 'Asthma and gout'), 0);
  assert.equal(await countWords(query, `The patient ${'x '.repeat(150)} has asthma`), 0);
  assert.equal(await countWords(query, 'The patient', 'asthma'), 0);
});

it('measures the distance between the ends of the words, anywhere in a long text', async () => {
  const position = fc.oneof(fc.nat(100), fc.integer({ min: 32_000, max: 33_200 }));
  await fc.assert(
    fc.asyncProperty(
      position,
      fc.integer({ min: -2, max: 2 }),
      fc.boolean(),
      async (before, excess, isFirst) => {
        const [first, second] = isFirst ? ['patient', 'gout'] : ['gout', 'patient'];
        const gap = ' '.repeat(500 + excess - second.length);
        const text = `${' '.repeat(before)}${first}${gap}${second}${' '.repeat(40_000)}`;
        assert.equal(
          await countWords({ words: ['gout'], near: ['patient'], within: 500 }, text),
          excess > 0 ? 0 : 1,
        );
      },
    ),
    { seed: 4711, numRuns: 100 },
  );
});

it('finds a supporting pattern anywhere in a long text that has only one word to support', async () => {
  for (let before = 32_300; before < 32_900; before += 37)
    for (const [first, second] of [
      ['Mr Lee', 'gout'],
      ['gout', 'Mr Lee'],
    ]) {
      const text = `${' '.repeat(before)}${first}${' '.repeat(280)}${second}${' '.repeat(40_000)}`;
      assert.equal(
        await countWords({ words: ['gout'], near: ['list:people'] }, text),
        1,
        `${first} at ${before}`,
      );
    }
});

it('keeps the supporting words of each query when queries are combined', async () => {
  const { query, splitCounts } = combineQueries(
    [['patient'], ['client'], undefined].map((near) => resolveContentQuery({ words: ['gout'], near }, LISTS)),
  );
  const scan = (await loadContentMatcher(query)).scan();
  scan.write('The patient has gout.');
  const counts = scan.counts();
  assert.deepEqual(splitCounts(0, counts), { words: 1 }, 'near "patient"');
  assert.deepEqual(splitCounts(1, counts), {}, 'near "client"');
  assert.deepEqual(splitCounts(2, counts), { words: 1 }, 'anywhere');
});

it('refuses `near` with an unknown list or without words, and `within` without `near`', () => {
  const describeProblems = (written: WrittenQuery): string =>
    contentQueryProblems(written, LISTS).map(formatReason).join();
  assert.match(describeProblems({ words: ['gout'], near: ['list:missing'] }), /missing/);
  assert.match(describeProblems({ detectors: ['iban'], near: ['salary'] }), /only to words/);
  assert.match(describeProblems({ words: ['gout'], within: 50 }), /needs near/);
});

it('needs schema 8 for `near`, so that it is not published to gateways that do not know it', () => {
  assert.equal(content.requiredSchema?.({ words: ['gout'], unreadable: 'match' }), 7);
  assert.equal(content.requiredSchema?.({ words: ['gout'], near: ['patient'], unreadable: 'match' }), 8);
});

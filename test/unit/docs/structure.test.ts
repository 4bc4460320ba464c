/** Each page stays short, and history and test records stay out of the manual. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { it } from 'node:test';

const GUIDE_WORDS_MAX = 1_700;
const REFERENCE_WORDS_MAX = 3_000;
const GENERATED_PART = /<!-- generated: [\s\S]*?<!-- end -->/g;
/** Collections that are read one section at a time. */
const LONG_PAGES = new Map([
  ['docs/operations/clustering.md', 2_300],
  ['docs/operations/troubleshooting.md', 2_600],
]);

const readPages = (pattern: string): [string, string][] =>
  globSync(pattern).map((path) => [path, readFileSync(path, 'utf8')]);
const countWords = (text: string): number => text.replace(GENERATED_PART, '').match(/\S+/g)?.length ?? 0;

const instructions = readPages('docs/{install,guides,operations}/*.md');
const userPages = readPages('docs/{install,guides,operations,reference,security}/**/*.md');

/** Each match as `path: text`. */
const findAll = (pages: [string, string][], pattern: RegExp): string[] =>
  pages.flatMap(([path, text]) => [...text.matchAll(pattern)].map(([match]) => `${path}: ${match}`));

const findLongPages = (pages: [string, string][], wordsMax: number): string[] =>
  pages
    .filter(([path, text]) => countWords(text) > (LONG_PAGES.get(path) ?? wordsMax))
    .map(([path, text]) => `${path}: ${countWords(text)} words`);

it('keeps each guide within its limit', () => {
  assert.ok(instructions.length > 30);
  assert.deepEqual(findLongPages(instructions, GUIDE_WORDS_MAX), []);
});

it('keeps the hand-written text of each reference page within its limit', () => {
  const pages = readPages('docs/reference/*.md');
  assert.ok(pages.length > 30);
  assert.deepEqual(findLongPages(pages, REFERENCE_WORDS_MAX), []);
});

it('mentions earlier releases only in the release notes and the upgrade procedure', () => {
  const history =
    /\b(?:(?:this|earlier)\s+release|(?:before|since|in)\s+(?:version\s+)?\d\.\d\.0(?!\.\d)|33c3f97|faa2ebf|8021e53|c43056c)/gi;
  const pages = userPages.filter(([path]) => path !== 'docs/operations/upgrade.md');
  assert.deepEqual(findAll(pages, history), []);
});

it('names no test files outside the pages for developers', () => {
  assert.deepEqual(findAll(userPages, /[\w/-]+\.test\.ts/g), []);
});

it('marks untested integrations in one way', () => {
  const notes = findAll(userPages, /^> \*\*Untested.*(?:\n>.*)*/gm);
  assert.ok(notes.length > 5);
  assert.deepEqual(
    notes.filter(
      (note) => !note.includes('**Untested with ') || !note.includes('limits.md#what-was-tested)'),
    ),
    [],
  );
});

/** Feeds mutated HTML to the built-in renderer, and to the filter that prepares a page for the browser. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { sanitizeForBrowser } from '#node/formats/pdf/html/browser-page.ts';
import { LinkNotes } from '#node/formats/pdf/html/link-notes.ts';
import { fuzz, fuzzSeed, TEXT_MUTATORS, toTokens } from '#test/support/fault/mutation.ts';
import { pdfFixture, renderPdf, textMail } from '#test/support/node/formats/pdf/pdf-tools.ts';

const SEED = fuzzSeed(32_000);
const OPTIONS = {
  share: 1 / 2,
  seed: SEED,
  corpus: [
    ...['broken.html', 'hebrew.html', 'newsletter.html', 'outlook.html', 'thread.html'].map(pdfFixture),
    Buffer.from('<img width=9 height=9 style="border:0; color:red"><p style="font:9pt Symbol;margin:1em">a'),
  ],
  tokens: toTokens(
    ' ',
    '"',
    '<',
    '>',
    ';',
    '{',
    '(',
    '/*',
    '0',
    '-1',
    '999999999',
    '<td>',
    '<svg>',
    '<script>',
    '</style>',
  ),
  mutators: TEXT_MUTATORS,
};

function render(input: Buffer): void {
  const pdf = renderPdf(textMail('Mutated', input.toString(), 'text/html; charset=utf-8'));
  assert.match(pdf.toString('latin1', pdf.length - 10), /%%EOF/);
}

describe(`mutated HTML, seed ${SEED}`, () => {
  it('is always rendered', () =>
    fuzz({
      ...OPTIONS,
      cases: 20,
      feed: render,
    }));

  it('is rendered with a long run of numbers in right-to-left text', () =>
    fuzz({
      ...OPTIONS,
      cases: 1,
      share: 0,
      mutators: [() => Buffer.from(`<p>שלום${'-1'.repeat(100_000)}`)],
      feed: render,
    }));

  it('reaches the browser without an element that loads or runs something', () =>
    fuzz({
      ...OPTIONS,
      cases: 300,
      feed(input) {
        const ports = {
          links: new LinkNotes(),
          linkUrls: [],
          resolveImageUrl: () => null,
          placeholder: () => '',
        };
        const { html } = sanitizeForBrowser(input.toString(), ports);
        assert.doesNotMatch(
          html.replace(/<style\b.*?<\/style>/gis, ''),
          /<(?:script|iframe|object|link|meta)[\s/>]/i,
        );
      },
    }));
});

/** The template preview: the real page layout as an image, texts in each language, and no active content. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { LANGUAGES } from '#domain/kernel/language.ts';
import { EMPTY_TEMPLATE, templateSchema } from '#domain/partners/pdf/template-record.ts';
import { renderTemplatePreview } from '#node/formats/pdf/preview/template-preview.ts';
import { pdfFixture } from '#test/support/node/formats/pdf/pdf-tools.ts';

const NOW = Date.UTC(2026, 10, 28);
const base = { template: EMPTY_TEMPLATE, language: 'en', domain: 'clinic.example' } as const;

describe('the preview of a template', () => {
  it('draws the cover and the last page with the page size, colour and logo from the form', () => {
    const logo = { type: 'image/png', base64: pdfFixture('logo.png').toString('base64') } as const;
    const template = templateSchema.parse({ accent: '#123456', page: 'a4', logo });
    for (const sheet of ['cover', 'last'] as const) {
      const preview = renderTemplatePreview({ ...base, template, sheet }, NOW);
      assert.ok(preview.kind === 'picture');
      assert.match(preview.svg, /^<svg [^>]*viewBox="0 0 595\.28 841\.89">/);
      assert.match(preview.svg, /fill="#123456"/);
      assert.match(preview.svg, /<use href="#g0"/);
      if (sheet === 'cover') assert.match(preview.svg, /<image [^>]*href="data:image\/png;base64,/);
    }
  });

  it('reflects the typed text, and never treats it as markup', () => {
    const previewWithTitle = (coverTitle: string): string => {
      const template = templateSchema.parse({ texts: { en: { coverTitle } } });
      const preview = renderTemplatePreview({ ...base, template, sheet: 'cover' }, NOW);
      return preview.kind === 'picture' ? preview.svg : assert.fail();
    };
    assert.notEqual(previewWithTitle('one'), previewWithTitle('two'));
    const svgWithMarkup = previewWithTitle('<script>alert(1)</script><image href="http://x.example/"/>');
    assert.deepEqual([...new Set(svgWithMarkup.match(/<[a-z]+/g))].sort(), [
      '<defs',
      '<g',
      '<path',
      '<rect',
      '<svg',
      '<use',
    ]);
  });

  it('shows the accompanying emails in each language, without any real password', () => {
    for (const language of LANGUAGES) {
      for (const sheet of ['mail', 'notice', 'invitation'] as const) {
        const preview = renderTemplatePreview({ ...base, language, sheet }, NOW);
        assert.ok(
          preview.kind === 'text' && preview.text.length > 100 && preview.subject.length > 5,
          `${language} ${sheet}`,
        );
        if (sheet === 'notice') assert.match(preview.text, /xxxx-xxxx-xxxx-xxxx/);
      }
    }
  });

  it("begins the accompanying email with the template's own text", () => {
    const template = templateSchema.parse({ texts: { en: { mailText: 'From the house by the lake.' } } });
    const preview = renderTemplatePreview({ ...base, template, sheet: 'mail' }, NOW);
    assert.ok(preview.kind === 'text' && preview.text.startsWith('From the house by the lake.\n\n'));
  });
});

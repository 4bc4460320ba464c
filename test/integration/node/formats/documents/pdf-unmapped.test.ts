/** A single word in an embedded font without a Unicode map, beside text in another font. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { read } from '#test/support/node/formats/documents/read.ts';

const FONT_FILE = readFileSync('/usr/share/fonts/truetype/dejavu/DejaVuSerif.ttf', 'latin1');
/** The difference between an ASCII code and the number of its glyph in that font. */
const GLYPH_OFFSET = 29;
const DESCRIPTOR = '/BaseFont /Sample /FontDescriptor << /FontName /Sample /Flags 4 /FontFile2 5 0 R >>';

const stream = (data: string): string => `<< /Length ${data.length} >> stream\n${data}\nendstream`;
const toCodes = (text: string, offset = GLYPH_OFFSET): string =>
  Array.from(text, (character) => (character.charCodeAt(0) - offset).toString(16).padStart(4, '0')).join('');

const compositeFont = (glyphMap = '/Identity'): string =>
  `/Subtype /Type0 /Encoding /Identity-H /DescendantFonts [<< /Subtype /CIDFontType2 ${DESCRIPTOR} /CIDToGIDMap ${glyphMap} >>]`;
const simpleFont = (differences: string): string =>
  `/Subtype /Type1 /BaseFont /Sample /Encoding << /Differences [${differences}] >>`;

/** `font` may refer to object 6, a Unicode map for glyph numbers, and to object 7, which maps Unicode values to glyphs. */
function createPdf(font: string, codes: string): Buffer {
  const glyphMap = Array.from({ length: 127 }, (_, code) =>
    String.fromCharCode(0, Math.max(0, code - GLYPH_OFFSET)),
  );
  const objects = [
    '<< /Type /Catalog /Pages 2 0 R >>',
    '<< /Type /Pages /Kids [3 0 R] /Count 1 >>',
    `<< /Type /Page /Parent 2 0 R /MediaBox [0 0 595 842] /Contents 4 0 R
      /Resources << /Font << /Text << /Subtype /Type1 /BaseFont /Courier >> /Word << ${font} >> >> >> >>`,
    stream(
      `BT /Text 10 Tf 60 700 Td (Dear Dr Shah, thank you for seeing Mrs Lee next week. She has ) Tj /Word 10 Tf <${codes}> Tj ET`,
    ),
    stream(FONT_FILE),
    stream(
      '1 begincodespacerange <0000> <ffff> endcodespacerange 1 beginbfrange <0003> <0061> <0020> endbfrange',
    ),
    stream(glyphMap.join('')),
  ];
  const body = objects.map((object, index) => `${index + 1} 0 obj ${object} endobj\n`).join('');
  return Buffer.from(`%PDF-1.4\n${body}trailer << /Root 1 0 R >>\n%%EOF`, 'latin1');
}

describe('a single word in an embedded font', () => {
  for (const [name, font, codes] of [
    ['glyph numbers that look like letters', compositeFont(), toCodes('asthma')],
    ['glyph numbers that look like punctuation', compositeFont(), toCodes('HIV')],
    [
      'a subset that is numbered by first use',
      `/Subtype /TrueType ${DESCRIPTOR} /FirstChar 1 /LastChar 3 /Widths [602 602 602]`,
      '010203',
    ],
    ['glyphs with numbers for names', simpleFont('65 /g43 /g44 /g57'), '414243'],
  ] as const)
    it(`is unreadable in ${name}`, async () =>
      assert.deepEqual((await read(createPdf(font, codes))).causes, ['no-text']));

  for (const [name, font, codes] of [
    ['a Unicode map', `${compositeFont()} /ToUnicode 6 0 R`, toCodes('HIV')],
    ['Unicode values as codes', compositeFont('7 0 R'), toCodes('HIV', 0)],
    ['the glyph names of a bitmap font of TeX', simpleFont('72 /a72 /a73 86 /a86'), '484956'],
  ] as const)
    it(`is read with ${name}`, async () => {
      const { text, causes } = await read(createPdf(font, codes));
      assert.deepEqual(causes, []);
      assert.match(text, /HIV/);
    });

  it('is not reported as unreadable if it looks like a row of tick boxes', async () =>
    assert.deepEqual((await read(createPdf(compositeFont(), toCodes('ooxoo')))).causes, []));
});

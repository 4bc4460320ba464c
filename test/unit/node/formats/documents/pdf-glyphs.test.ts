/** Text that PDF.js extracts differently from how it looks: missing or wrong Unicode maps, overprinting and letter spacing. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { read } from '#test/support/node/formats/documents/read.ts';

const LETTER =
  'Dear Dr Shah, thank you for seeing Mrs Lee, who has asthma and diabetes. Her medication is listed on the next sheet of this letter.';
/** The width of every glyph in the content, in points. */
const GLYPH_WIDTH = 6;
/** In the standard TrueType glyph order, the ID of an ASCII character is its code minus this offset. */
const GLYPH_ID_OFFSET = 29;

const toHex = (text: string): string => Buffer.from(text, 'utf16le').swap16().toString('hex');
const stream = (data: string): string => `<< /Length ${data.length} >> stream\n${data}\nendstream`;

/** A page with the fonts Courier, Helvetica and Mapped, whose codes stand for `glyphs`. */
function createPdf(content: string, glyphs: readonly string[] = []): string {
  const entries = glyphs.map((glyph, index) => `<${toCode(index)}> <${toHex(glyph)}>`).join('\n');
  const font = (name: string, more = ''): string =>
    `<< /Type /Font /Subtype /Type1 /BaseFont /${name} ${more} >>`;
  const objects = [
    '<< /Type /Catalog /Pages 2 0 R >>',
    '<< /Type /Pages /Kids [3 0 R] /Count 1 >>',
    `<< /Type /Page /Parent 2 0 R /MediaBox [0 0 2000 842] /Contents 4 0 R
      /Resources << /Font << /Courier 5 0 R /Helvetica 6 0 R /Mapped 7 0 R >> >> >>`,
    stream(`BT /Courier 10 Tf ${content} ET`),
    font('Courier'),
    font('Helvetica'),
    font('Times-Roman', '/ToUnicode 8 0 R'),
    stream(
      `1 begincodespacerange <00> <ff> endcodespacerange ${glyphs.length} beginbfchar ${entries} endbfchar`,
    ),
  ];
  const body = objects.map((object, index) => `${index + 1} 0 obj ${object} endobj\n`).join('');
  return `%PDF-1.4\n${body}trailer << /Root 1 0 R >>\n%%EOF`;
}

const toCode = (index: number): string => (index + 33).toString(16);
const draw = (text: string, x = 60, y = 700): string => `1 0 0 1 ${x} ${y} Tm (${text}) Tj `;

/** A page whose text is extracted as `characters`. */
function createMappedPdf(characters: readonly string[], otherContent = ''): string {
  const glyphs = [...new Set(characters)];
  const codes = characters.map((character) => toCode(glyphs.indexOf(character))).join('');
  return createPdf(`${otherContent} /Mapped 10 Tf 1 0 0 1 60 600 Tm <${codes}> Tj`, glyphs);
}

/** Numbers the glyphs of the letter in the order of their first use, as the subset of a font does. */
function numberGlyphs(first: number, step = 1, text = LETTER): string[] {
  const glyphs = [...new Set(text)];
  return Array.from(text, (character) => String.fromCharCode(first + step * glyphs.indexOf(character)));
}

describe('a font without a Unicode map', () => {
  for (const [name, characters] of Object.entries({
    'control characters': numberGlyphs(1),
    dingbats: numberGlyphs(0x2701),
    punctuation: numberGlyphs(0x21),
    'accented letters': numberGlyphs(0x102),
    'letters of many alphabets': numberGlyphs(0x410, 197),
    'shifted letters': Array.from(LETTER.replaceAll(/\W/g, ''), (letter) =>
      String.fromCharCode(letter.charCodeAt(0) - GLYPH_ID_OFFSET),
    ),
  }))
    it(`makes the PDF unreadable if its text is extracted as ${name}`, async () =>
      assert.deepEqual((await read(createMappedPdf(characters))).causes, ['no-text']));

  it('makes the PDF unreadable even if most of the text is in another font', async () => {
    const pdf = createMappedPdf(numberGlyphs(0x2701), draw(LETTER) + draw(LETTER, 60, 680));
    assert.deepEqual((await read(pdf)).causes, ['no-text']);
  });

  const PAGE = Array.from({ length: 12 }, (_, line) => draw(LETTER, 60, 800 - 12 * line)).join('');
  const PHRASE = 'Mrs Lee has asthma and diabetes';
  const toGlyphIds = (text: string): string[] =>
    Array.from(text, (character) => String.fromCharCode(character.charCodeAt(0) - GLYPH_ID_OFFSET));
  for (const [name, characters] of Object.entries({
    'a number in glyph IDs': toGlyphIds('111222333'),
    'a phrase in glyph IDs': toGlyphIds(PHRASE),
    'a name in control characters': numberGlyphs(1, 1, 'Anna Schmidt'),
    'a name in punctuation': numberGlyphs(0x21, 1, 'Anna Schmidt'),
    'a phrase in dingbats': numberGlyphs(0x2701, 1, PHRASE),
    'a phrase in private characters': numberGlyphs(0xf001, 1, PHRASE),
  }))
    it(`makes a page of readable text unreadable if it yields ${name}`, async () =>
      assert.deepEqual((await read(createMappedPdf(characters, PAGE))).causes, ['no-text']));

  for (const [name, text] of Object.entries({
    'a word with a ligature': 'Classi\x1ccation',
    'a star rating': '★★★★☆☆',
    'a run of punctuation and digits': '!"#$%&\'()*+,-./0123456789',
    'an IBAN': 'DE89370400440532013000',
  }))
    it(`is not falsely detected for ${name} in a separate font`, async () =>
      assert.deepEqual((await read(createMappedPdf([...text], PAGE))).causes, []));

  it('is not falsely detected for a font that only has the arrows of formulas', async () => {
    const pdf = createMappedPdf([...'\uf075\uf072'.repeat(60)], draw(LETTER) + draw(LETTER, 60, 680));
    assert.deepEqual((await read(pdf)).causes, []);
  });

  for (const [name, text] of Object.entries({
    capitals: LETTER.toUpperCase(),
    bullets: '● Tea ➢ Milk ✓ Eggs ■ Jam ★★★★☆ ',
    'tick boxes': '1 ☐ ☒ ☐ ☐ ☐ 2 ☑ ☐ ☐ ✓ ✗ ',
    'a table of numbers': '$1,204.50 (12%) #3 $98.76* (4%) -5.0 ',
    'a text table': '┌──┬──┐│12│34│├──┼──┤╞══╪══╡└──┴──┘',
    formulas: "∀x∈ℝ: f'(x) = ∑ (aₙ*x²)/n! ≤ ∫ √(α±β) ∂x ⇒ ∞ ≠ ∅ ∧ A ⊂ B ∪ C ",
    Russian: 'Благодарим за заказ, который мы доставим на следующей неделе. ',
    Hindi: 'आपके आदेश के लिए धन्यवाद, हम इसे अगले सप्ताह भेजेंगे। ',
    Chinese: '感谢您的订单，我们最晚将在下周一开始发货。',
    Czech: 'Příliš žluťoučký kůň úpěl ďábelské ódy. ',
  }))
    it(`is not falsely detected for ${name}`, async () =>
      assert.deepEqual((await read(createMappedPdf([...text.repeat(text.length > 99 ? 1 : 4)]))).causes, []));
});

describe('ligatures in the wrong byte order', () => {
  it('are repaired', async () => {
    const { text } = await read(createMappedPdf([...'pa', '琀椀', ...'ent,o', '昀케', ...'ce']));
    assert.equal(text, 'patient,office\n');
  });

  it('are not falsely detected in Chinese text', async () =>
    assert.equal((await read(createMappedPdf([...'PDF最一开A']))).text, 'PDF最一开A\n'));
});

describe('overprinted text', () => {
  const LINE = 'NHS number: 401 023 2137, bill 1100 00 00';

  for (const [name, parts] of Object.entries({ letter: [...LINE], word: LINE.split(/(?<= )/) }))
    for (const offsets of [
      [0, 0.3],
      [0.3, 0],
      [0, 0.2, 0.4],
    ])
      it(`is read once if each ${name} is drawn at ${offsets.join(', ')}`, async () => {
        const content = parts.flatMap((part, index) => {
          const x = 60 + GLYPH_WIDTH * parts.slice(0, index).join('').length;
          return offsets.map((offset) => draw(part, x + offset));
        });
        assert.equal((await read(createPdf(content.join('')))).text.split('\n')[0], LINE);
      });

  it('is read once in narrow letters', async () => {
    const lefts = [60, 65.56, 67.78, 70, 72.22, 77.78];
    const content = [...'pillow'].map((letter, index) => {
      const x = lefts[index]!;
      return draw(letter, x) + draw(letter, x + 0.3);
    });
    assert.match((await read(createPdf(`/Helvetica 10 Tf ${content.join('')}`))).text, /^pillow\n/);
  });
});

describe('letter spacing', () => {
  for (const spacing of [1.2, 2, 7])
    it(`of ${spacing} points leaves the words whole`, async () => {
      const { text } = await read(createPdf(`/Helvetica 10 Tf ${spacing} Tc ${draw('Mrs Lee has asthma.')}`));
      assert.match(text, /Mrs\sLee\shas\sasthma\./);
    });

  it('leaves the words whole if no spaces are drawn', async () => {
    const { text } = await read(createPdf('2 Tc 60 700 Td [(has) -600 (asthma)] TJ'));
    assert.match(text, /has asthma/);
  });
});

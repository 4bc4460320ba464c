/** The parser for Chromium's PDFs: what it keeps, what it drops, and that malformed input only yields null. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { importedPagesSchema } from '#node/formats/pdf/read/imported-pages.ts';
import { readPages } from '#node/formats/pdf/read/read-pages.ts';

/** A PDF as Chromium writes it, with a cross-reference table and uncompressed objects. */
function buildPdf(objects: readonly string[], trailer = ''): Buffer {
  let text = '%PDF-1.4\n';
  const offsets: number[] = [];
  objects.forEach((object, i) => {
    offsets.push(text.length);
    text += `${i + 1} 0 obj\n${object}\nendobj\n`;
  });
  const start = text.length;
  const rows = offsets.map((offset) => `${String(offset).padStart(10, '0')} 00000 n \n`).join('');
  text += `xref\n0 ${objects.length + 1}\n0000000000 65535 f \n${rows}trailer\n<</Size ${objects.length + 1} /Root 1 0 R ${trailer}>>\n`;
  return Buffer.from(`${text}startxref\n${start}\n%%EOF`, 'latin1');
}

const CONTENT = '/P <</MCID 0>> BDC (x) Tj EMC';
const OBJECTS = [
  '<</Type /Catalog /Pages 2 0 R /StructTreeRoot 6 0 R /OpenAction <</S /JavaScript /JS (x)>>>>',
  '<</Type /Pages /Kids [3 0 R] /Count 1 /MediaBox [0 0 200 300]>>',
  '<</Type /Page /Parent 2 0 R /Contents 4 0 R /Annots [<</A <</URI (http://x)>>>>] /Resources <</Font <</F1 5 0 R>> /AA 9 0 R>>>>',
  `<</Length ${CONTENT.length}>> stream\n${CONTENT}\nendstream`,
  '<</Type /Font /Name (a\\)\\101\\n) /W [ .5 -1 +2.25 ] /Hex <FEFF00e9> /Odd#20Name true /Self 5 0 R>>',
  '<</Type /StructTreeRoot /K 7 0 R>>',
  '<</S /Document /K [8 0 R <</Type /OBJR /Obj 9 0 R>>]>>',
  '<</S /Figure /Alt <FEFF00e9> /Pg 3 0 R /K 0>>',
  '<</S /JavaScript /JS (never)>>',
];

describe('a PDF from Chromium', () => {
  it('yields its pages in order, with their resources and without active content', () => {
    const imported = readPages(buildPdf(OBJECTS), 10)!;
    assert.deepEqual(importedPagesSchema.parse(imported), imported, 'it survives the schema of the socket');
    const [page] = imported.pages;
    assert.equal(page?.width, 200);
    assert.equal(page?.height, 300);
    assert.equal(Buffer.from(page!.content).toString().trim(), CONTENT);
    assert.deepEqual(imported.structure, [
      { tag: 'Document', alt: null, kids: [{ tag: 'Figure', alt: 'é', kids: [{ page: 0, mark: 0 }] }] },
    ]);
    assert.deepEqual(
      imported.objects.map(({ number }) => number),
      [5],
    );
    assert.deepEqual(imported.objects[0]?.value, {
      entries: [
        ['Type', { name: 'Font' }],
        ['Name', { text: Buffer.from('a)A\n') }],
        ['W', { list: [{ numeral: '.5' }, { numeral: '-1' }, { numeral: '+2.25' }] }],
        ['Hex', { text: Buffer.from('feff00e9', 'hex') }],
        ['Odd Name', true],
        ['Self', { ref: 5 }],
      ],
    });
  });

  it('is rejected if it is encrypted, incrementally updated, too long or malformed', () => {
    const assertRefused = (problem: string, objects: readonly string[], trailer = ''): void =>
      assert.equal(readPages(buildPdf(objects, trailer), 10), null, problem);
    assertRefused('encrypted', OBJECTS, '/Encrypt 9 0 R');
    assertRefused('incrementally updated', OBJECTS, '/Prev 1');
    assert.equal(readPages(buildPdf(OBJECTS), 0), null, 'too many pages');
    assertRefused(
      'a cycle in the page tree',
      OBJECTS.with(1, '<</Type /Pages /Kids [2 0 R] /MediaBox [0 0 1 1]>>'),
    );
    assertRefused('a wrong stream length', OBJECTS.with(3, '<</Length 99999>> stream\nx\nendstream'));
    assertRefused(
      'invalid compressed data',
      OBJECTS.with(3, '<</Length 3 /Filter /FlateDecode>> stream\nxxx\nendstream'),
    );
    assertRefused('an object that refers to itself', OBJECTS.with(3, '4 0 R'));
    assertRefused('deep nesting', OBJECTS.with(4, '['.repeat(200)));
    assert.equal(readPages(Buffer.from('%PDF-1.4'), 10), null, 'only a header');
    assert.equal(readPages(Buffer.alloc(0), 10), null, 'an empty file');
  });

  it('never causes an exception, however it is modified', async () => {
    const intact = buildPdf(OBJECTS);
    await fc.assert(
      fc.property(
        fc.array(fc.tuple(fc.nat(intact.length - 1), fc.nat(255)), { maxLength: 6 }),
        fc.nat(intact.length),
        (changes, length) => {
          const mutated = Buffer.from(intact);
          for (const [offset, byte] of changes) mutated[offset] = byte;
          readPages(mutated, 10);
          readPages(mutated.subarray(0, length), 10);
        },
      ),
      { seed: 1, numRuns: 300 },
    );
  });
});

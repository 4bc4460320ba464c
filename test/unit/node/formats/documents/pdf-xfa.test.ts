/** Forms that have both ordinary fields and XFA data, which Adobe Reader prefers. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { read } from '#test/support/node/formats/documents/read.ts';

const stream = (data: string): string => `<< /Length ${data.length} >> stream\n${data}\nendstream`;

function createForm(formEntries: string): string {
  const objects = [
    `<< /Type /Catalog /Pages 2 0 R /AcroForm << /Fields [5 0 R] ${formEntries} >> >>`,
    '<< /Type /Pages /Kids [3 0 R] /Count 1 >>',
    `<< /Type /Page /Parent 2 0 R /MediaBox [0 0 595 842] /Contents 4 0 R /Annots [5 0 R]
      /Resources << /Font << /Courier << /Type /Font /Subtype /Type1 /BaseFont /Courier >> >> >> >>`,
    stream('BT /Courier 10 Tf 60 700 Td (Name of the patient) Tj ET'),
    '<< /Type /Annot /Subtype /Widget /FT /Tx /T (name) /V (Lee) /Rect [200 695 400 712] >>',
    stream('<xfa:datasets><xfa:data><form><diagnosis>asthma</diagnosis></form></xfa:data></xfa:datasets>'),
  ];
  const body = objects.map((object, index) => `${index + 1} 0 obj ${object} endobj\n`).join('');
  return `%PDF-1.7\n${body}trailer << /Root 1 0 R >>\n%%EOF`;
}

describe('a PDF form', () => {
  it('is readable without XFA data', async () => assert.deepEqual((await read(createForm(''))).causes, []));

  it('is unreadable with XFA data, and its fields are still searched', async () => {
    const { text, causes } = await read(createForm('/XFA [(datasets) 6 0 R]'));
    assert.deepEqual(causes, ['unsupported']);
    assert.match(text, /Name of the patient\s+Lee/);
  });
});

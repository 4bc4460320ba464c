/** A rule, and a message that it quarantines only if a document reader has read the attached PDF. */

export const CONTENT_RULE = {
  name: 'Health data',
  when: { content: { words: ['sarcoidosis'], unreadable: 'no-match' } },
  passes: [{ actions: [{ do: 'hold', reason: 'found in the PDF' }] }],
};

function pdf(text: string): Buffer {
  const content = `BT /F 12 Tf 72 720 Td (${text}) Tj ET`;
  const objects = [
    '<</Type/Catalog/Pages 2 0 R>>',
    '<</Type/Pages/Kids[3 0 R]/Count 1>>',
    '<</Type/Page/Parent 2 0 R/MediaBox[0 0 595 842]/Contents 4 0 R/Resources<</Font<</F 5 0 R>>>>>>',
    `<</Length ${content.length}>>\nstream\n${content}\nendstream`,
    '<</Type/Font/Subtype/Type1/BaseFont/Helvetica>>',
  ];
  let file = '%PDF-1.4\n';
  let table = 'xref\n0 6\n0000000000 65535 f \n';
  for (const [i, object] of objects.entries()) {
    table += `${String(file.length).padStart(10, '0')} 00000 n \n`;
    file += `${i + 1} 0 obj\n${object}\nendobj\n`;
  }
  return Buffer.from(`${file}${table}trailer\n<</Size 6/Root 1 0 R>>\nstartxref\n${file.length}\n%%EOF\n`);
}

export const mailWith = (type: string, file: Buffer): string =>
  [
    'From: alice@firm.example\r\nTo: bob@partner.example\r\nSubject: a file\r\nMIME-Version: 1.0',
    'Content-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\n\r\nHello\r\n--b',
    `Content-Type: ${type}\r\nContent-Disposition: attachment; filename=file\r\nContent-Transfer-Encoding: base64\r\n`,
    `${file.toString('base64').replace(/.{76}/g, '$&\r\n')}\r\n--b--\r\n`,
  ].join('\r\n');

export const DOCUMENT_MAIL = mailWith('application/pdf', pdf('Diagnosis: sarcoidosis'));

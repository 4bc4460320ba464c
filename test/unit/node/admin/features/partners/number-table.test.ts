/** Tables of mobile numbers, as address books and spreadsheets save them. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { parseNumberTable } from '#node/admin/features/partners/sms/number-table.ts';

const parseRows = (text: string): string[] =>
  parseNumberTable(Buffer.from(text)).map(({ line, address, number }) => `${line} ${address} ${number}`);

it('finds the address and number columns despite other columns or a title row', () => {
  const lineOfEntryByTable = {
    'mia@x.example;079': 1,
    'Address,Email,Cancelled,SMS allowed,Phone,Mobile\n1 Mill Road,mia@x.example,no,yes,044,079': 2,
    'Courriel;Portable\nmia@x.example;079': 2,
    'Mobile numbers;\nMay 2026;\n\nE-Mail;Handy\nmia@x.example;079': 5,
  };
  for (const [text, line] of Object.entries(lineOfEntryByTable))
    assert.deepEqual(parseRows(text), [`${line} mia@x.example 079`], text);
});

it('does not guess which column has the mobile number', () => {
  for (const text of ['mia@x.example,044,079', 'email,fax\nmia@x.example,044', ''])
    assert.throws(() => parseRows(text), /needs a heading/, text);
});

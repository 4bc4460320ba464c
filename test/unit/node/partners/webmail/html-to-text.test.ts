/** Figures keep their meaning when HTML is quoted as plain text. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { htmlToText } from '#node/partners/webmail/compose/html-to-text.ts';

const buildTable = (rows: string[][]): string =>
  `<table>${rows.map((cells) => `<tr>${cells.map((cell) => `\n<td>${cell}</td>`).join('')}</tr>`).join('')}</table>`;

it('marks exponents and footnote numbers, but not ordinals', () => {
  const html =
    '4 × 10<sup><span>9</span></sup>/L, 10<span style="vertical-align:super">-3</span>, 2<sup>nd</sup>';
  assert.equal(htmlToText(html).text, '4 × 10^9/L, 10^-3, 2nd');
});

it('keeps a value in its column when the cell before it is empty', () => {
  const rows = [
    ['Drug', 'Morning', 'Evening'],
    ['Insulin', '', '12'],
    ['Aspirin', '1', ''],
    ['Iron', '1', '1'],
  ];
  assert.equal(
    htmlToText(buildTable(rows)).text,
    'Drug | Morning | Evening\nInsulin | | 12\nAspirin | 1\nIron | 1 | 1',
  );
});

it('keeps a row of an Outlook table on one line', () => {
  const cells = ['Insulin', '&nbsp;', '12'].map((text) => `\n<p class=MsoNormal>${text}<o:p></o:p></p>\n`);
  assert.equal(htmlToText(buildTable([cells, cells])).text, 'Insulin |   | 12\nInsulin |   | 12');
});

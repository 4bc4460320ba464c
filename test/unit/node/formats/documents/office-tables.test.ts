/** Tables and form fields in HTML, CSV, RTF and the XML formats of Office. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { readRtfBody } from '#domain/formats/tnef/rtf-body.ts';
import { read } from '#test/support/node/formats/documents/read.ts';

async function assertText(content: string, expected: string): Promise<void> {
  const { text, causes } = await read(content);
  assert.deepEqual(causes, []);
  assert.equal(text.replace(/^\n+|\n+$/g, ''), expected);
}

describe('HTML', () => {
  it('lines up merged, empty and multi-line cells as Outlook writes them', () =>
    assertText(
      `<html><p class=MsoNormal>Before<o:p></o:p></p><table class=MsoNormalTable>
        <tr><td colspan=2><p class=MsoNormal>Name</p></td><td><p>NHS<br>\nNumber<o:p></o:p></p></td></tr>
        <tr><td rowspan="2"><p>Lee</p><p>jr</p></td><td><p><o:p>&nbsp;</o:p></p></td><td><pre>4\t1</pre></td></tr>
        <tr><td>Bob</td><td>2</td></tr></table>After`,
      'Before\nName\t\tNHS Number\nLee jr\t\t4 1\n\tBob\t2\nAfter',
    ));

  it('needs no end tags, and ends a span with its row group', () =>
    assertText(
      '<html><table><caption>List<thead><tr><th rowspan=9>a<th>b<tbody><tr><td>1<td>2',
      'List\na\tb\n1\t2',
    ));

  it('puts a nested table after the outer one, unless it is a single row', () =>
    assertText(
      `<html><table><tr><td>Visits<td>BSN<tr><td><table><tr><td>a<td>b<tr><td>c<td>d</table><td>1
        <tr><td><td><table><tr><td>2<td>3</table><td>x</table>`,
      'Visits\tBSN\n\t1\n\t2 3\tx\n\na\tb\nc\td',
    ));

  it('keeps the order of text in tables that only serve as layout', () =>
    assertText(
      '<html><table><tr><td>&nbsp;<td><p>Hello</p><table><tr><td>a<td>b<tr><td>c<td>d</table>Bye<td></table>',
      'Hello\na\tb\nc\td\nBye',
    ));

  it('labels the value of an input', () =>
    assertText('<html>No.<input name="txtBSN" value="42"><br>x', 'No. 42 \nx\n42\ntxt BSN: 42'));

  it('keeps the text of a CDATA section, which a browser shows in SVG', () =>
    assertText('<html><svg><text>4111 <![CDATA[1111 > <1111>]]></text></svg>', '4111 1111 > <1111>'));

  it('limits the output for huge spans and deep nesting without losing any cell', async () => {
    const wide = `<html><table><tr>${'<td rowspan=9999>a'.repeat(3_000)}${'<tr><td colspan=9999><td>b'.repeat(3_000)}`;
    const deep = `<html>${'<table><tr><td>a<td>b '.repeat(3_000)}`;
    for (const html of [wide, deep]) {
      const { text, causes } = await read(html);
      assert.deepEqual(causes, []);
      assert.equal(text.match(/[ab]/g)?.length, 6_000);
      assert.ok(text.length < 10 * html.length);
    }
  });
});

it('keeps each CSV record on one line', async () => {
  for (const separator of [',', ';', '\t'])
    await assertText(
      ['"NHS\r\nNumber"', '"a ""b""\n\tc"\r\n5" disk', 'x\r\n7" disk', 'y'].join(separator),
      ['"NHS Number"', '"a ""b"" c"\r\n5" disk', 'x\r\n7" disk', 'y'].join(separator),
    );
});

describe('RTF', () => {
  const rtf = (body: string): string => `{\\rtf1\\ansi${body}}`;
  const row = (edges: number[], cells: string): string =>
    `\\trowd${edges.map((edge) => `\\cellx${edge}`).join('')}\\pard\\intbl ${cells}\\row`;
  const MERGED =
    row([2000, 3000], String.raw`Name\cell NHS\line Number\cell`) +
    row([1000, 2050, 3000], String.raw`Ann\par Marie\cell\cell 1\cell`);

  it('skips a group only if it begins with \\* and an unknown word', () =>
    assertText(
      rtf(String.raw`{\b0\*\cs7\cf0 one }{\*\cs7 two }{\*\other no}{ \*\other no}{\i\*\other three}`),
      'one two  three',
    ));

  it('reads Unicode alternatives, fallbacks and the default font', async () => {
    await assertText(rtf(String.raw` 1\u8211\endash 23{\upr{?}{\*\ud{\u1046?}}}`), '1–23?\nЖ');
    await assertText(rtf(String.raw`\deff1{\fonttbl{\f1\fcharset204 A;}}\'c4\'e0`), 'Да');
  });

  it('lines up merged cells, also in a message body', async () => {
    const expected = 'Name\t\tNHS Number\nAnn Marie\t\t1';
    await assertText(rtf(MERGED), expected);
    await assertText(readRtfBody(Buffer.from(rtf(MERGED))).text, expected);
  });

  it('keeps tabs, footnotes and nested tables out of the columns', () => {
    const nestedTable = (cells: string): string =>
      String.raw`\pard\intbl\itap2 ${cells}{\*\nesttableprops\trowd\cellx5\cellx9\nestrow}{\nonesttables\par}`;
    const inner =
      nestedTable(String.raw`a\nestcell b\nestcell`) + nestedTable(String.raw`c\nestcell d\nestcell`);
    return assertText(
      rtf(
        row([10, 20], String.raw`x\tab y{\footnote\pard note\par}\cell BSN\cell`) +
          row([10, 20], String.raw`${inner}\pard\intbl\cell 1\cell`),
      ),
      'x y\tBSN\nnote\n\t1\n\na\tb\nc\td',
    );
  });

  it('labels form fields', async () => {
    const field = (data: string, result: string): string =>
      String.raw`{\field{\*\fldinst FORMTEXT{\*\formfield{${data}}}}{\fldrslt ${result}}}`;
    await assertText(rtf(` No. ${field(String.raw`{\*\ffname BSN}`, '42')}`), 'No. 42\nBSN: 42');
    await assertText(rtf(field(String.raw`\ffres1{\*\ffname Ward}{\*\ffl A}{\*\ffl B}`, '')), 'B\nWard: B');
    await assertText(
      rtf(String.raw`{\*\bkmkstart BSN}{\field{\*\fldinst FORMTEXT}{\fldrslt 42}}`),
      '42\nBSN: 42',
    );
  });
});

describe('Word', () => {
  const word = (body: string): string =>
    `<?xml version="1.0"?><w:wordDocument xmlns:w="w">${body}</w:wordDocument>`;
  const run = (text: string): string => `<w:r><w:t>${text}</w:t></w:r>`;
  const cell = (runs: string, span = 1): string =>
    `<w:tc><w:tcPr><w:gridSpan w:val="${span}"/></w:tcPr><w:p>${runs}</w:p></w:tc>`;
  const table = (...rows: string[]): string => `<w:tbl><w:tr>${rows.join('</w:tr><w:tr>')}</w:tr></w:tbl>`;

  it('lines up merged cells and rows that skip their first columns', () =>
    assertText(
      word(
        table(
          cell(run('Name'), 2) + cell(`${run('NHS')}<w:br/>${run('Number')}`),
          cell(run('Ann')) + cell(`${run('a')}<w:tab/>${run('b')}`) + cell(run('1')),
          `<w:trPr><w:gridBefore w:val="2"/></w:trPr>${cell(run('2'))}`,
        ),
      ),
      'Name\t\tNHS Number\nAnn\ta b\t1\n\t\t2',
    ));

  it('lines up rows whose borders differ', () =>
    assertText(
      word(table(cell(run('a')) + cell(run('b'), 2), cell(run('1'), 2) + cell(run('2')))),
      'a\tb\n1\t2',
    ));

  it('uses the widths of the grid to place a cell after a merged one', () => {
    const grid = [1000, 1000, 50, 1000].map((width) => `<w:gridCol w:w="${width}"/>`).join('');
    const rows = table(
      cell(run('a'), 2) + cell(run('b'), 2),
      cell(run('1')) + cell(run('2'), 2) + cell(run('3')),
    );
    return assertText(
      word(rows.replace('<w:tr>', `<w:tblGrid>${grid}</w:tblGrid><w:tr>`)),
      'a\t\tb\n1\t2\t3',
    );
  });

  it('reads a table in a text box', () => {
    const box = `<w:txbxContent>${table(cell(run('a')) + cell(run('b')))}</w:txbxContent>`;
    return assertText(word(`<w:p>${run('be')}${box}${run('fore')}</w:p>`), 'before\na\tb');
  });

  it('labels a content control, unless it is not filled in', async () => {
    const control = (properties: string, text: string): string =>
      word(
        `<w:p><w:sdt><w:sdtPr><w:alias w:val="Patient"/><w:tag w:val="NHSNumber"/>${properties}</w:sdtPr>` +
          `<w:sdtContent>${run(text)}</w:sdtContent></w:sdt></w:p>`,
      );
    await assertText(control('', '42'), '42\nPatient: 42\nNHS Number: 42');
    await assertText(control('<w:showingPlcHdr/>', 'Click here'), 'Click here');
    await assertText(control('', '☐'), '☐');
  });

  it('labels a legacy form field, and reads the selection of a list', async () => {
    const field = (data: string, result: string): string =>
      word(
        `<w:p><w:fldChar w:fldCharType="begin"><w:ffData><w:name w:val="BSN_1"/>${data}</w:ffData></w:fldChar>` +
          `${result}<w:fldChar w:fldCharType="end"/></w:p>`,
      );
    await assertText(field('', run('42')), '42\nBSN: 42');
    const list = '<w:ddList><w:result w:val="1"/><w:listEntry w:val="a"/><w:listEntry w:val="b"/></w:ddList>';
    await assertText(field(list, ''), 'b\nBSN: b');
  });
});

describe('OpenDocument', () => {
  const document = (body: string): string =>
    `<?xml version="1.0"?><office:document xmlns:x="x">${body}</office:document>`;
  const cell = (text: string, attributes = ''): string =>
    `<table:table-cell ${attributes}><text:p>${text}</text:p></table:table-cell>`;

  it('repeats cells, and uses the stored value where the digits are not shown', () =>
    assertText(
      document(
        `<table:table><table:table-row>${[
          cell('a', 'table:number-columns-repeated="2"'),
          '<table:covered-table-cell table:number-columns-repeated="2"/>',
          ...['', '###', '4.01E+09', '4,010,232,137', '(401) 023-2137', '401 023 2137'].map((shown) =>
            cell(shown, 'office:value="4010232137"'),
          ),
        ].join('')}</table:table-row></table:table>`,
      ),
      `a\ta\t\t\t${'4010232137\t'.repeat(5)}401 023 2137`,
    ));

  it('labels fields and properties', () =>
    assertText(
      document(
        '<meta:user-defined meta:name="MRN">1</meta:user-defined><form:text form:name="BSN" form:current-value="2"/>' +
          '<text:p>No. <loext:content-control loext:alias="CHI">3</loext:content-control></text:p>',
      ),
      'MRN: 1\nBSN: 2\nNo. 3\nCHI: 3',
    ));
});

it('lines up the skipped and merged cells of an Excel 2003 XML sheet', () =>
  assertText(
    '<?xml version="1.0"?><Workbook xmlns="x"><Table><Row><Cell ss:MergeAcross="1"><Data>a</Data></Cell>' +
      '<Cell><Data><B>b</B></Data></Cell></Row><Row><Cell ss:Index="3"><Data>1</Data></Cell></Row></Table></Workbook>',
    'a\t\tb\n\t\t1',
  ));

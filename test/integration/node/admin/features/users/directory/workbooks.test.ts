/** Workbooks as XlsxWriter and openpyxl write them. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { it } from 'node:test';
import { parseListFile } from '#node/admin/features/users/directory/read-file.ts';

/** `script` writes a workbook to `out`. */
async function readWritten(script: string) {
  const program = `import io, sys\nout = io.BytesIO()\n${script}\nsys.stdout.buffer.write(out.getvalue())`;
  const bytes = execFileSync('/usr/bin/python3', ['-c', program]);
  const { entries, rows, file } = await parseListFile({ bytes, encoding: null, columns: [] }, () =>
    assert.fail('not a list of groups'),
  );
  const warnings = file.warnings.map(({ message }) => message).join('\n');
  return { entries, rows, sheets: file.sheets, warnings };
}

it("reads XlsxWriter's table after a chart, and does not take its placeholder for a formula's result", async () => {
  const { entries, rows, sheets, warnings } = await readWritten(`
import xlsxwriter
book = xlsxwriter.Workbook(out)
chart = book.add_chart({'type': 'bar'})
chart.add_series({'values': '=Staff!$E$2:$E$3'})
book.add_chartsheet('Chart').set_chart(chart)
sheet = book.add_worksheet('Staff')
sheet.add_table('A1:F3', {'columns': [{'header': h} for h in ['Name', 'Mail', 'Groups', 'Enabled', 'Cost center', 'Department']]})
sheet.write_rich_string('A2', 'Zoë ', book.add_format({'bold': True}), 'de Wit')
sheet.write_row('B2', ['mailto:zoe@example.org', ';'.join(f'CN=Ärzte {n},DC=example,DC=org' for n in range(40)), True, 0])
sheet.write_formula('F2', '="R&"&"D"', None, 'R&D')
sheet.write_row('A3', ['Piet', 'piet@example.org', '=C2', '=D2'])
book.close()`);
  assert.deepEqual(sheets, ['Staff']);
  assert.deepEqual(
    rows.map(({ kind, address, name }) => `${kind} ${address} ${name}`),
    ['user zoe@example.org Zoë de Wit', 'user piet@example.org Piet'],
  );
  assert.deepEqual(entries[0]?.attributes, { costCenter: ['0'], department: ['R&D'] });
  assert.deepEqual(
    entries.map(({ groups }) => groups),
    [Array.from({ length: 40 }, (_, n) => `Ärzte ${n}`), []],
  );
  assert.match(warnings, /^Row 3 has a formula that was never calculated.*Cells affected: 2\.$/);
});

it('finds the shared strings of a long sheet, also those that recur', async () => {
  const { entries } = await readWritten(`
import xlsxwriter
book = xlsxwriter.Workbook(out)
sheet = book.add_worksheet()
sheet.write_row(0, 0, ['Mail', 'Department'])
for n in range(1000):
    sheet.write_row(n + 1, 0, [f'u{n}@example.org', f'Büro "{n % 400}"'])
book.close()`);
  assert.deepEqual(
    entries.map(({ name, attributes }) => `${name} ${attributes.department}`),
    Array.from({ length: 1000 }, (_, n) => `u${n}@example.org Büro "${n % 400}"`),
  );
});

it("reads openpyxl's first list, after its empty default sheet and a cover sheet", async () => {
  const { rows, warnings } = await readWritten(`
import openpyxl
book = openpyxl.Workbook()
book.create_sheet('Notes').append(['Ask help@example.org for access'])
for title, header, address in [('Staff', 'Kontakt', 'jo@example.org'), ('Leavers', 'Mail', 'old@example.org')]:
    sheet = book.create_sheet(title)
    sheet.append([header])
    sheet.append([address])
book.save(out)`);
  assert.deepEqual(
    rows.map(({ address }) => address),
    ['jo@example.org'],
  );
  assert.match(warnings, /Only the sheet Staff is read. The workbook also has: Sheet, Notes.* Leavers/);
});

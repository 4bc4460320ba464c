/** Lists in the admin UI: searching, filtering, sorting and export for spreadsheets. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parse } from 'csv-parse/sync';
import { sortedRows } from '#node/admin/server/api/sorted-rows.ts';
import { applyView, type Column, fetchByCursor, toCsv } from '../../../admin-ui/src/components/list-view.ts';

const rows = [
  { name: 'printer 10', site: 'Köln', atMs: 3000 },
  { name: 'printer 9', site: 'Gouda', atMs: null },
  { name: '=HYPERLINK("x"), or\nso', site: 'Köln', atMs: 1000 },
];
type Row = (typeof rows)[number];
const columns: Column<Row>[] = [
  { label: 'Name', value: (row) => row.name },
  { label: 'Site', value: (row) => row.site, filter: true },
  { label: 'Time', value: (row) => row.atMs, isTime: true },
];
const listVisibleRows = (view: object): number[] =>
  applyView(rows, columns, { search: '', filters: {}, order: '', ...view }).map((row) => rows.indexOf(row));

describe('a list', () => {
  it('shows the rows that contain every search word, in any column and ignoring case', () => {
    assert.deepEqual(listVisibleRows({ search: ' KÖLN  print ' }), [0]);
    assert.deepEqual(listVisibleRows({ filters: { Site: 'Köln' } }), [0, 2]);
  });

  it('sorts numbers within names numerically and empty cells last, as the gateway does', () => {
    assert.deepEqual(
      ['0', '-0', '2', '-2'].map((order) => listVisibleRows({ order })),
      [
        [2, 1, 0],
        [0, 1, 2],
        [2, 0, 1],
        [0, 2, 1],
      ],
    );
    const listSortedRows = (order: string) => sortedRows(rows, order).map((row) => rows.indexOf(row));
    assert.deepEqual(['name', '-name', 'atMs', '-atMs'].map(listSortedRows), [
      [2, 1, 0],
      [0, 1, 2],
      [2, 0, 1],
      [0, 2, 1],
    ]);
  });

  it('is exported so that a spreadsheet reads each cell literally and executes none', () => {
    assert.deepEqual(parse(toCsv(rows, columns, 'en-GB'), { bom: true }), [
      ['Name', 'Site', 'Time (UTC)'],
      ['printer 10', 'Köln', '1970-01-01 00:00:03'],
      ['printer 9', 'Gouda', ''],
      [`'=HYPERLINK("x"), or\nso`, 'Köln', '1970-01-01 00:00:01'],
    ]);
  });

  it('is exported with the separators that Excel expects in the locale', () => {
    const share: Column<number>[] = [
      { label: 'Share', value: (row) => row },
      { label: 'Time', value: () => 0, isTime: true },
    ];
    const line = (locale: string) => toCsv([0.5], share, locale).split('\r\n')[1]?.slice(0, 8);
    assert.deepEqual(['en-US', 'de-DE', 'nl-NL', 'en-DE', 'de-CH'].map(line), [
      '0.5,1970',
      '0,5;1970',
      '0,5;1970',
      '0,5;1970',
      '0.5;1970',
    ]);
  });
});

describe('a list that is too long for one file', () => {
  it('continues in the next file, and each file says what it omits', async () => {
    const fetchPage = async (next: string | null) => {
      const n = Number(next);
      return { rows: [n], next: n < 4 ? String(n + 1) : null, warnings: n < 2 ? ['gw-2 is silent'] : [] };
    };
    const { fetchRest, ...first } = await fetchByCursor(fetchPage, 3);
    assert.deepEqual(first, { rows: [0, 1, 2], warnings: ['gw-2 is silent'] });
    assert.deepEqual(await fetchRest?.(), { rows: [3, 4], warnings: [] });
  });
});

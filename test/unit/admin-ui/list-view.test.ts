/** Lists in the admin UI: searching, filtering, sorting and export for spreadsheets. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parse } from 'csv-parse/sync';
import { sortedRows } from '#node/admin/server/api/sorted-rows.ts';
import { fetchByCursor, toCsv } from '../../../admin-ui/src/components/list-export.ts';
import { applyView, type Column } from '../../../admin-ui/src/components/list-view.ts';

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
const visibleRowIndexes = (view: object): number[] =>
  applyView(rows, columns, { search: '', filters: {}, order: '', ...view }).map((row) => rows.indexOf(row));

describe('a list', () => {
  it('shows the rows that contain every search word, in any column and ignoring case', () => {
    assert.deepEqual(visibleRowIndexes({ search: ' KÖLN  print ' }), [0]);
  });

  it('shows the rows that match a column filter', () => {
    assert.deepEqual(visibleRowIndexes({ filters: { Site: 'Köln' } }), [0, 2]);
  });

  it('sorts numbers within names numerically and empty cells last, as the gateway does', () => {
    // An order is the index of a column, with a minus sign for descending.
    assert.deepEqual(visibleRowIndexes({ order: '0' }), [2, 1, 0]);
    assert.deepEqual(visibleRowIndexes({ order: '-0' }), [0, 1, 2]);
    assert.deepEqual(visibleRowIndexes({ order: '2' }), [2, 0, 1]);
    assert.deepEqual(visibleRowIndexes({ order: '-2' }), [0, 2, 1]);
    const sortedRowIndexes = (order: string) => sortedRows(rows, order).map((row) => rows.indexOf(row));
    assert.deepEqual(sortedRowIndexes('name'), [2, 1, 0]);
    assert.deepEqual(sortedRowIndexes('-name'), [0, 1, 2]);
    assert.deepEqual(sortedRowIndexes('atMs'), [2, 0, 1]);
    assert.deepEqual(sortedRowIndexes('-atMs'), [0, 2, 1]);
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
    const shareColumns: Column<number>[] = [
      { label: 'Share', value: (row) => row },
      { label: 'Time', value: () => 0, isTime: true },
    ];
    const firstRowStart = (locale: string) =>
      toCsv([0.5], shareColumns, locale).split('\r\n')[1]?.slice(0, 8);
    assert.equal(firstRowStart('en-US'), '0.5,1970');
    for (const locale of ['de-DE', 'nl-NL', 'en-DE']) assert.equal(firstRowStart(locale), '0,5;1970', locale);
    assert.equal(firstRowStart('de-CH'), '0.5;1970');
  });
});

describe('a list that is too long for one file', () => {
  it('continues in the next file, and each file has the warnings of its own pages', async () => {
    const fetchPage = async (next: string | null) => {
      const page = Number(next);
      return {
        rows: [page],
        next: page < 4 ? String(page + 1) : null,
        warnings: page < 2 ? ['gw-2 is unreachable'] : [],
      };
    };
    const { fetchRest, ...first } = await fetchByCursor(fetchPage, 3);
    assert.deepEqual(first, { rows: [0, 1, 2], warnings: ['gw-2 is unreachable'] });
    assert.deepEqual(await fetchRest?.(), { rows: [3, 4], warnings: [] });
  });
});

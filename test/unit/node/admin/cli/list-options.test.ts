/** Paging and sorting of long lists in the CLI. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { UsageError } from '#node/admin/cli/core/command.ts';
import { table } from '#node/admin/cli/core/output.ts';
import { fetchPages, followCursor, pageFooter } from '#node/admin/cli/core/paging.ts';
import { paginate } from '#node/admin/server/api/list-rows.ts';
import { runWith } from '#test/support/node/admin/cli/run-with.ts';

const ROWS = Array.from({ length: 4_500 }, (_, sinceMs) => ({ sinceMs }));

describe('a long list in the CLI', () => {
  const listRows = (input: { all?: boolean; sort?: 'sinceMs'; descending?: boolean }) =>
    fetchPages({ search: '', all: false, sort: undefined, descending: false, ...input }, async (paging) =>
      paginate(ROWS, paging),
    );

  it('is cut to one screen with a note, unless all rows are requested', async () => {
    assert.equal(pageFooter(await listRows({})), '200 of 4500; use --all to list all');
    assert.deepEqual(
      (await listRows({ all: true, sort: 'sinceMs', descending: true })).rows,
      ROWS.toReversed(),
    );
  });

  it('rejects an unknown sort order', async () => {
    const users = (...options: string[]) => runWith(() => assert.fail('not reached'), 'users', ...options);
    for (const column of ['size', 'toString'])
      await assert.rejects(
        users('--sort', column),
        new UsageError('--sort must be one of address, name, since'),
      );
    await assert.rejects(users('--descending'), new UsageError('--descending requires --sort'));
  });

  it('keeps searching if a response has no results yet', async () => {
    const pages = [[], ['a'], [], ['b', 'c']];
    const fetchPage = async (next: string | null) => {
      const n = Number(next);
      return { rows: pages[n] ?? [], next: n < 3 ? String(n + 1) : null };
    };
    const firstScreen = await followCursor(1, fetchPage);
    const allPages = await followCursor(Infinity, fetchPage);
    assert.deepEqual(firstScreen.rows, ['a']);
    assert.equal(firstScreen.isTruncated, true);
    assert.deepEqual(allPages.rows, ['a', 'b', 'c']);
    assert.equal(allPages.isTruncated, false);
  });

  it('formats a table with more rows than a function call can have arguments', () => {
    assert.equal(table(Array(200_000).fill(1), { n: String }).length, 200_001);
  });
});

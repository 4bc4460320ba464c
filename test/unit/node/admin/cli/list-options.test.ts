/** Long lists of the command line: a screen or all, in the order that was typed. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type CommandContext, table, UsageError } from '#node/admin/cli/command.ts';
import { followedPages, pagedRows, shownOf } from '#node/admin/cli/list-options.ts';
import { paginate } from '#node/admin/server/api/service-deps.ts';

const ROWS = Array.from({ length: 4_500 }, (_, sinceMs) => ({ sinceMs }));

const typed = (options: CommandContext['options']): CommandContext =>
  ({
    options,
    admin: { query: async (_: string, asked: Parameters<typeof paginate>[1]) => paginate(ROWS, asked) },
  }) as unknown as CommandContext;

describe('a long list of the command line', () => {
  const listed = (options: CommandContext['options']) =>
    pagedRows(typed(options), { since: 'sinceMs' }, 'people.list', {});

  it('is a screen long and says so, unless all is asked for', async () => {
    assert.equal(shownOf(await listed({})), '200 of 4500; --all lists all');
    assert.deepEqual((await listed({ all: true, sort: 'since', descending: true })).rows, ROWS.toReversed());
  });

  it('refuses an order that it does not have', async () => {
    for (const options of [{ sort: 'size' }, { sort: 'toString' }, { descending: true }])
      await assert.rejects(listed(options), new UsageError('--sort is one of since'));
  });

  it('searches on where an answer has found nothing yet', async () => {
    const answers = [[], ['a'], [], ['b', 'c']];
    const ask = async (next: string | null) => {
      const n = Number(next);
      return { rows: answers[n] ?? [], next: n < 3 ? String(n + 1) : null };
    };
    const [screen, all] = [
      await followedPages(typed({}), 1, ask),
      await followedPages(typed({ all: true }), 1, ask),
    ];
    assert.deepEqual([screen.rows, screen.isCut], [['a'], true]);
    assert.deepEqual([all.rows, all.isCut], [['a', 'b', 'c'], false]);
  });

  it('makes a table of more rows than a call can have arguments', () => {
    assert.equal(table(['n'], Array(200_000).fill(['1'])).length, 200_001);
  });
});

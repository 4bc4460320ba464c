/** What all long lists of the command line have: `--sort`, `--descending`, `--all`, and a word where rows are left out. */
import type { Page } from '#node/admin/server/api/admin-request.ts';
import { type Command, type CommandContext, UsageError } from './command.ts';

const SCREEN_ROWS = 200;
const PIECE_ROWS = 2_000; // The gateway gives no more at once.

/** The word for `--sort`, and the field of the row that it means. */
export type SortWords = Readonly<Record<string, string>>;

/** The command with the options of a long list. */
export const longList = (words: SortWords, command: Command): Command => ({
  ...command,
  usage: `${command.usage} [--sort WORD [--descending]] [--all]`,
  does: `${command.does}. Sorted by: ${Object.keys(words).join(', ')}`,
  options: [...(command.options ?? []), 'sort'],
  switches: [...(command.switches ?? []), 'descending', 'all'],
});

/** As procedures take it; undefined: the usual one. */
export function orderIn({ options }: CommandContext, words: SortWords): string | undefined {
  const { sort, descending } = options;
  if (sort === undefined && !descending) return undefined;
  if (typeof sort !== 'string' || !Object.hasOwn(words, sort))
    throw new UsageError(`--sort is one of ${Object.keys(words).join(', ')}`);
  return `${descending ? '-' : ''}${words[sort]}`;
}

/** Of a procedure with numbered pages: a screen of rows, or all. */
export async function pagedRows<Row>(
  context: CommandContext,
  words: SortWords,
  procedure: string,
  filters: object,
): Promise<Page<Row>> {
  const isAll = context.options.all === true;
  const asked = { ...filters, order: orderIn(context, words), pageRows: isAll ? PIECE_ROWS : SCREEN_ROWS };
  const rows: Row[] = [];
  for (let page = 0; ; page++) {
    const found = await context.admin.query<Page<Row>>(procedure, { ...asked, page });
    rows.push(...found.rows);
    if (!isAll || (page + 1) * PIECE_ROWS >= found.total) return { ...found, rows };
  }
}

/** Of a procedure that says where to go on: `screenRows` of them, or all. `ask` gets how many are still wanted. */
export async function followedPages<
  One extends { readonly rows: readonly unknown[]; readonly next: string | null },
>(
  { options }: CommandContext,
  screenRows: number,
  ask: (next: string | null, wanted: number) => Promise<One>,
): Promise<{ pages: One[]; rows: One['rows'][number][]; isCut: boolean }> {
  const wanted = options.all ? Number.POSITIVE_INFINITY : screenRows;
  const pages: One[] = [];
  const rows: unknown[] = [];
  let next: string | null = null;
  do {
    const page: One = await ask(next, wanted - rows.length);
    pages.push(page);
    rows.push(...page.rows);
    next = page.next;
  } while (next !== null && rows.length < wanted);
  return { pages, rows, isCut: next !== null };
}

/** `200 of 4711`, and how to get the others. */
export const shownOf = ({ rows, total }: Page<unknown>): string =>
  `${rows.length} of ${total}${rows.length < total ? '; --all lists all' : ''}`;

/** `gaps` say what the rows lack. JSON has no place for that, so with `--json` they go to the standard error. */
export function printRows(
  { print, options }: CommandContext,
  rows: readonly unknown[],
  lines: readonly string[],
  gaps: readonly string[],
): void {
  print(rows, [...lines, ...gaps]);
  if (options.json) for (const gap of gaps) console.error(gap);
}

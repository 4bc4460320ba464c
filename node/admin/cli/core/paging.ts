/** Long lists: `--sort`, `--descending`, `--all`, and a note when rows are omitted. */
import { type CommandContext, flag, option, UsageError, type Values } from './command.ts';
import { type Columns, type Lines, table } from './output.ts';
import { oneOf } from './values.ts';

const DEFAULT_ROWS_MAX = 200;
/** The most that the gateway returns per request. */
export const PAGE_ROWS_MAX = 2_000;

export const all = flag('List all entries, not just the first page');

/** `columns` maps each value of `--sort` to a field of the rows. */
export function listOptions<const Field extends string>(columns: Readonly<Record<string, Field>>) {
  const names = oneOf(Object.keys(columns), 'COLUMN');
  const column = {
    ...names,
    parse: (text: string, label: string) => columns[names.parse(text, label)] as Field,
  };
  return {
    sort: option(column, `Sort by: ${Object.keys(columns).join(', ')}`),
    descending: flag('Reverse the order of --sort'),
    all,
  };
}

export type ListInput<Field extends string> = Values<ReturnType<typeof listOptions<Field>>>;

/** Undefined selects the procedure's default order. */
export function sortOrder<Field extends string>({
  sort,
  descending,
}: ListInput<Field>): Field | `-${Field}` | undefined {
  if (descending && sort === undefined) throw new UsageError('--descending requires --sort');
  return descending ? `-${sort as Field}` : sort;
}

interface Page<Row = unknown> {
  readonly rows: readonly Row[];
  readonly total: number;
}

/** Fetches one screen of rows, or all of them, from a procedure with numbered pages. */
export async function fetchPages<Field extends string, Result extends Page>(
  input: ListInput<Field> & { search: string },
  fetchPage: (request: {
    search: string;
    order: Field | `-${Field}` | undefined;
    page: number;
    pageRows: number;
  }) => Promise<Result>,
): Promise<Result> {
  const request = {
    search: input.search,
    order: sortOrder(input),
    pageRows: input.all ? PAGE_ROWS_MAX : DEFAULT_ROWS_MAX,
  };
  const rows: unknown[] = [];
  for (let page = 0; ; page++) {
    const result = await fetchPage({ ...request, page });
    rows.push(...result.rows);
    if (!input.all || (page + 1) * PAGE_ROWS_MAX >= result.total) return { ...result, rows };
  }
}

/** Fetches up to `limit` rows from a procedure that returns a cursor. */
export async function followCursor<
  Result extends { readonly rows: readonly unknown[]; readonly next: string | null },
>(
  limit: number,
  fetchPage: (cursor: string | null, remaining: number) => Promise<Result>,
): Promise<{ pages: Result[]; rows: Result['rows'][number][]; isTruncated: boolean }> {
  const pages: Result[] = [];
  const rows: unknown[] = [];
  let cursor: string | null = null;
  do {
    const page: Result = await fetchPage(cursor, limit - rows.length);
    pages.push(page);
    rows.push(...page.rows);
    cursor = page.next;
  } while (cursor !== null && rows.length < limit);
  return { pages, rows, isTruncated: cursor !== null };
}

export const ALL_HINT = 'use --all to list all';

export const pageFooter = ({ rows, total }: Page): string =>
  `${rows.length} of ${total}${rows.length < total ? `; ${ALL_HINT}` : ''}`;

export const printPage = <Row>(
  print: CommandContext['print'],
  page: Page<Row>,
  columns: Columns<NoInfer<Row>>,
): void => print(page, table(page.rows, columns), pageFooter(page));

/** `notes` describe what the rows omit. The JSON has no field for them, so with `--json` they go to standard error. */
export function printRows(
  { print, json }: CommandContext,
  rows: readonly unknown[],
  lines: Lines,
  notes: readonly string[],
): void {
  print(rows, lines, notes);
  if (json) for (const note of notes) console.error(note);
}

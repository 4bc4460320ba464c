/**
 * Reads a user list, which has one row per user or one per group membership. An entry's `also` holds its aliases: other
 * addresses, account names and DNs.
 */

import { memoised } from '#domain/kernel/memoised.ts';
import { isAddress } from '#domain/users/aliases.ts';
import { SIGN_AS_ATTRIBUTE } from '#domain/users/attribute-names.ts';
import { parseCellValues } from '#domain/users/cell-values.ts';
import type { ListEntry } from '#domain/users/list-entry.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { createGroupNames } from './group-names.ts';
import type { Warn } from './import-warnings.ts';
import { fullName, isDisabled } from './row-account.ts';
import { readAddresses, readOtherNames } from './row-names.ts';
import { hasRole, type LineProblem, type Row, type TableLayout } from './table-layout.ts';

/** What one row of a file describes. `sign-in-name`: a user whose address column is empty. */
export interface ParsedRow {
  readonly line: number;
  readonly kind: 'user' | 'disabled' | 'sign-in-name' | 'group' | 'no-address' | 'unreadable';
  /** For a group, its name. */
  readonly address: string;
  readonly name: string;
}

export interface ParsedEntries {
  readonly entries: readonly ListEntry[];
  /** Beyond `ROWS_MAX`, rows that only add a membership are omitted. */
  readonly rows: readonly ParsedRow[];
  readonly problems: readonly LineProblem[];
  /** Number of rows without an email address, such as service accounts. */
  readonly withoutAddress: number;
}

/** Yields a function for each pass over the table, to be called with every row. */
export type Passes<Result> = Generator<(row: Row) => void, Result, void>;

export const ROWS_MAX = 200_000;
const SHARED_VALUES_MAX = 10_000;

/** The result has no spare capacity, which matters for a hundred thousand arrays. */
const union = (a: readonly string[] = [], b: readonly string[] = []): string[] =>
  [...new Set([...a, ...b])].slice();

export interface ReadOptions {
  readonly warn: Warn;
  /** Converts each user's entry to the form in which it is kept. */
  readonly store?: ((entry: ListEntry) => ListEntry) | undefined;
}

export function* readUsers(
  layout: TableLayout,
  options: ReadOptions,
  shouldInclude: (row: Row) => boolean = () => true,
): Passes<ParsedEntries> {
  const collector = new UserCollector(layout, options);
  yield (row) => {
    if (shouldInclude(row)) collector.add(row);
  };
  return collector.finish();
}

class UserCollector {
  readonly #layout: TableLayout;
  readonly #warn: Warn;
  readonly #store: (entry: ListEntry) => ListEntry;
  readonly #hasAddresses: boolean;
  readonly #entriesByAddress = new Map<string, ListEntry>();
  readonly #rows: ParsedRow[] = [];
  readonly #problems: LineProblem[] = [];
  readonly #groups = createGroupNames();
  /** Parsed cells by their text, so that users with the same value share one array. */
  readonly #sharedValues = new Map<string, readonly string[]>();
  #withoutAddress = 0;

  constructor(layout: TableLayout, { warn, store = (entry) => entry }: ReadOptions) {
    this.#layout = layout;
    this.#warn = warn;
    this.#store = store;
    this.#hasAddresses = hasRole(layout, 'address', 'aliases');
  }

  add(row: Row): void {
    const { line } = row;
    const { addresses, invalid, signInColumn } = readAddresses(row, this.#warn);
    for (const text of invalid) this.#problems.push({ line, message: `${text} is not an email address` });
    const [address, ...otherAddresses] = addresses;
    const name = fullName(row);
    if (address === undefined) {
      if (invalid.length === 0) this.#withoutAddress += 1;
      const kind = invalid.length > 0 ? 'unreadable' : 'no-address';
      this.#rows.push({ line, kind, address: invalid[0] ?? '', name });
      return;
    }
    if (signInColumn) this.#warn('signInName', { line, column: signInColumn });
    const isRepeated = this.#entriesByAddress.has(address);
    this.#mergeEntry(row, address, otherAddresses);
    const activeKind = signInColumn && this.#hasAddresses ? 'sign-in-name' : 'user';
    const kind = isDisabled(row, this.#warn) ? 'disabled' : activeKind;
    if (!isRepeated || this.#rows.length < ROWS_MAX) this.#rows.push({ line, kind, address, name });
  }

  finish(): ParsedEntries {
    for (const { line, address } of this.#rows) {
      const alias = this.#entriesByAddress
        .get(address)
        ?.also.find((other) => other !== address && this.#entriesByAddress.has(other));
      if (alias) this.#warn('aliasOfOther', { line, alias });
    }
    return {
      entries: [...this.#entriesByAddress.values()],
      rows: this.#rows,
      problems: [...this.#problems, ...this.#groups.problems],
      withoutAddress: this.#withoutAddress,
    };
  }

  #mergeAttributes(row: Row, existing: ListEntry['attributes'] = {}): ListEntry['attributes'] {
    const attributes = new Map(Object.entries(existing));
    for (const { attribute, text } of row.cells('attribute')) {
      if (this.#sharedValues.size > SHARED_VALUES_MAX) this.#sharedValues.clear();
      const values = memoised(this.#sharedValues, text, () => union(parseCellValues(text)));
      for (const value of attribute === SIGN_AS_ATTRIBUTE ? values : [])
        if (!isAddress(value)) this.#warn('signAsNotAddress', { line: row.line, value });
      const previous = attributes.get(attribute!);
      if (values.length > 0) attributes.set(attribute!, previous ? union(previous, values) : values);
    }
    return Object.fromEntries(attributes);
  }

  /** Several rows may describe one user, such as one row for each group. */
  #mergeEntry(row: Row, address: string, otherAddresses: readonly string[]): void {
    const { line } = row;
    const existing = this.#entriesByAddress.get(address);
    if (existing && !hasRole(this.#layout, 'group')) this.#warn('repeated', { line, address });
    if (!existing && this.#entriesByAddress.size === ROWS_MAX)
      throw new AdminRefusal('malformed', 'lists.tooManyUsers');
    const entry = {
      name: address,
      also: union(existing?.also, [...otherAddresses, ...readOtherNames(row)]),
      attributes: this.#mergeAttributes(row, existing?.attributes),
      groups: union(existing?.groups, this.#readGroups(row)),
    };
    this.#entriesByAddress.set(address, this.#store(entry));
  }

  #readGroups(row: Row): string[] {
    const byCell = row.cells('groups', 'group').map(({ text }) => this.#groups.parseCell(text, row.line));
    return ([] as string[]).concat(...byCell);
  }
}

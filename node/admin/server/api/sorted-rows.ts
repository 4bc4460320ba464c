/** Sorts rows in the order that a request specifies. */

/** Created on first use, because it loads 2 MB of ICU tables. */
let collator: Intl.Collator | undefined;

/**
 * `order` is a field, prefixed with `-` for descending order; if absent, the order is unchanged. Rows without a value
 * come last.
 */
export function sortedRows<Row>(rows: readonly Row[], order: string | undefined): readonly Row[] {
  if (order === undefined) return rows;
  collator ??= new Intl.Collator('en', { numeric: true });
  const { compare } = collator;
  const sign = order.startsWith('-') ? -1 : 1;
  const field = order.replace(/^-/, '') as keyof Row;
  return rows.toSorted((a, b) => {
    const left = a[field] ?? null;
    const right = b[field] ?? null;
    if (left === null || right === null) return Number(left === null) - Number(right === null);
    if (typeof left === 'number' && typeof right === 'number') return sign * (left - right);
    return sign * compare(String(left), String(right));
  });
}

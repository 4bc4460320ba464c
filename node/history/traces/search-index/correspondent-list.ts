/**
 * The distinct terms of the field `correspondent`, with one key each. They change in the same batch as the terms, because a key that
 * outlasted its term would keep an address known.
 */

import { toTerm } from '#node/history/traces/model/trace-terms.ts';
import type { Store, Write } from './trace-postings.ts';

/** Earlier releases delete `addr!` when they convert the index, so a downgrade leaves nothing that an erasure would miss. */
export const LIST_PREFIX = 'addr!correspondent!';
export const TERM_PREFIX = `term!${toTerm('correspondent', '')}`;

/** Null unless `key` is that of such a term. */
export const toListKey = (key: string): string | null =>
  key.startsWith(TERM_PREFIX) ? LIST_PREFIX + key.slice(TERM_PREFIX.length, key.indexOf('\u0000')) : null;

/** What must be written along with `writes`. Nothing else may be written meanwhile. */
export async function buildListWrites(store: Store, writes: readonly Write[]): Promise<Write[]> {
  const listWrites: Write[] = [];
  for (const [key, changes] of Map.groupBy(writes, (write) => toListKey(write.key))) {
    if (key === null) continue;
    if (changes.some(({ type }) => type === 'put')) {
      listWrites.push({ type: 'put', key, value: '' });
      continue;
    }
    const deleted = new Set(changes.map((change) => change.key));
    const prefix = `${TERM_PREFIX}${key.slice(LIST_PREFIX.length)}\u0000`;
    const stored = await store.keys({ gt: prefix, lt: `${prefix}\uffff`, limit: deleted.size + 1 }).all();
    if (stored.every((termKey) => deleted.has(termKey))) listWrites.push({ type: 'del', key });
  }
  return listWrites;
}

/** The keys under which the trace index finds a message, and how they are written. */

import { toTimeKey } from '#node/history/traces/model/build-trace.ts';
import { extractSearchTerms } from '#node/history/traces/model/message-terms.ts';
import type { MessageRecords } from '#node/history/traces/model/trace-records.ts';
import { termPrefix } from '#node/history/traces/model/trace-terms.ts';
import { addressKey } from './address-list.ts';
import { buildListWrites, toListKey } from './correspondent-list.ts';
import type { Change } from './trace-changes.ts';
import { NO_VALUE, type Store, type Write } from './trace-postings.ts';

/** Called with the changes to the list of correspondents, once they have been written. */
export type OnWritten = (listWrites: readonly Write[]) => void;

export function indexKeys(
  parts: MessageRecords,
  spoolId: string,
  terms = extractSearchTerms(parts),
): string[] {
  const timeKey = toTimeKey(parts, spoolId);
  return [`time!${timeKey}`, ...[...terms].map((term) => termPrefix(term) + timeKey)];
}

/** The index keys of a stored row `mail!<id>`, whose value is `json`. */
export const storedIndexKeys = (key: string, json: string): string[] =>
  indexKeys(JSON.parse(json), key.slice('mail!'.length));

/** These keys are shared between messages, so they are not deleted along with one. */
export const collectAddressKeys = (keys: readonly string[]): Set<string> =>
  new Set(
    keys
      .filter((key) => key.startsWith('term!'))
      .flatMap((key) => addressKey(key.slice('term!'.length, key.indexOf('\u0000'))) ?? []),
  );

/** The keys of the lists of addresses and of correspondents, for an index that is being written anew. */
export const collectListKeys = (keys: readonly string[]): Set<string> =>
  collectAddressKeys(keys).union(new Set(keys.flatMap((key) => toListKey(key) ?? [])));

/** Stores these messages, by ID, and updates their search terms. `text` is `parts` as JSON, if the caller has it. */
export function buildMessageWrites(
  changes: ReadonlyMap<string, Change & { readonly text?: string }>,
): Write[] {
  const writes: Write[] = [];
  const allTerms = new Set<string>();
  for (const [id, { previous, parts, text }] of changes) {
    const terms = extractSearchTerms(parts);
    let keys = indexKeys(parts, id, terms);
    if (previous) {
      const oldKeys = new Set(indexKeys(previous, id));
      const newKeys = new Set(keys);
      for (const key of oldKeys.difference(newKeys)) writes.push({ type: 'del', key });
      keys = [...newKeys.difference(oldKeys)];
    }
    for (const key of keys) writes.push({ type: 'put', key, value: '' });
    for (const term of terms) allTerms.add(term);
    writes.push({ type: 'put', key: `mail!${id}`, value: text ?? JSON.stringify(parts) });
  }
  for (const key of [...allTerms].flatMap((term) => addressKey(term) ?? []))
    writes.push({ type: 'put', key, value: '' });
  return writes;
}

/** Like `writeAll`, for writes that add or delete terms. */
export async function writeTerms(
  store: Store,
  writes: readonly Write[],
  onWritten: OnWritten,
  { sync = false } = {},
): Promise<void> {
  const listWrites = await buildListWrites(store, writes);
  await writeAll(store, [...writes, ...listWrites], { sync });
  onWritten(listWrites);
}

/** Writes atomically. A chained batch avoids the two copies that the array form makes of each entry. */
export async function writeAll(store: Store, writes: readonly Write[], { sync = false } = {}): Promise<void> {
  const batch = store.batch();
  for (const write of writes) {
    if (write.type === 'put') batch.put(write.key, write.value || NO_VALUE);
    else batch.del(write.key);
  }
  await batch.write({ sync });
}

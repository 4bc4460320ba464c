/**
 * The distinct addresses in the trace index, as keys `address!<address>`. There are far fewer of them than messages, so a
 * search for part of an address reads this list and then the posting lists of the addresses that it has found.
 */

import { termPrefix, toTerm } from '#node/history/traces/model/trace-terms.ts';
import type { Store } from './trace-postings.ts';

const PREFIX = 'address!';
const BATCH_SIZE = 1_000;
const SCAN_MS_MAX = 1_500; // Half of the time that another gateway waits for the response.

/** The key for a term that is an address; null for any other term, including a domain. */
export function addressKey(term: string): string | null {
  const address = /^(?:from|to)!([^@].*)$/s.exec(term)?.[1];
  return address === undefined ? null : PREFIX + address;
}

/** Returns null if there are more than `max`, or if the list is too long to read in time. */
export async function findAddressesContaining(
  store: Store,
  text: string,
  max: number,
): Promise<string[] | null> {
  const keys = store.keys({ gt: PREFIX, lt: `${PREFIX}\uffff`, highWaterMarkBytes: 256 * 1024 });
  const deadlineMs = performance.now() + SCAN_MS_MAX;
  const addresses: string[] = [];
  try {
    while (addresses.length <= max && performance.now() < deadlineMs) {
      const batch = await keys.nextv(BATCH_SIZE);
      if (batch.length === 0) return addresses;
      for (const key of batch)
        if (key.includes(text, PREFIX.length)) addresses.push(key.slice(PREFIX.length));
    }
    return null;
  } finally {
    await keys.close();
  }
}

export async function isKnownTerm(store: Store, term: string): Promise<boolean> {
  const prefix = termPrefix(term);
  const [first] = await store.keys({ gt: prefix, lt: `${prefix}\uffff`, limit: 1 }).all();
  return first !== undefined;
}

/** Deletes those of the keys whose address no longer occurs in any message. Nothing may be indexed meanwhile. */
export async function deleteUnusedAddresses(store: Store, keys: Iterable<string>): Promise<void> {
  for (const key of keys) {
    const address = key.slice(PREFIX.length);
    const isUsed =
      (await isKnownTerm(store, toTerm('to', address))) ||
      (await isKnownTerm(store, toTerm('from', address)));
    if (!isUsed) await store.del(key);
  }
}

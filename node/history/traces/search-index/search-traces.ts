/**
 * Runs one search against the trace index. Each filter and each word yields a posting list (trace-postings.ts), and a
 * message matches if it is in all of them.
 *
 * A word is an ID, address, domain, Message-ID or server, a prefix of one, or optionally any part of an address. A word
 * with too many matches yields no list; the messages that pass the other filters are then scanned one by one.
 */

import { spoolIdFromTimeKey, toTimeKey } from '#node/history/traces/model/build-trace.ts';
import { extractSearchTerms } from '#node/history/traces/model/message-terms.ts';
import type { MessageRecords } from '#node/history/traces/model/trace-records.ts';
import {
  normaliseValue,
  type TermField,
  termPrefix,
  toTerm,
  WORD_FIELDS,
} from '#node/history/traces/model/trace-terms.ts';
import { isSystemMailId, toSpoolId } from '#node/storage/spool/spool-id.ts';
import { findAddressesContaining, isKnownTerm } from './address-list.ts';
import {
  type Direction,
  inMemoryPostings,
  intersectPostings,
  type Postings,
  type Store,
  sortDirection,
  storedPostings,
  unionPostings,
} from './trace-postings.ts';
import {
  createTextMatcher,
  exactCriteria,
  fieldCriteria,
  isAddressField,
  isInTimeRange,
  searchWords,
  type TraceSearch,
  timeBounds,
  toTermPrefixes,
} from './trace-search.ts';

/** The time keys of the matching messages, in the requested order. `next` is the cursor, or null at the end. */
export interface TraceMatches {
  readonly moments: readonly string[];
  readonly next: string | null;
}

const STEPS_MAX = 40_000; // About 200 ms of work; the caller then gets a cursor to continue from.
const SCAN_BATCH_SIZE = 64;
const STEPS_PER_READ = 8; // Reading one message costs as much as this many seeks.
const TERMS_MAX = 40; // Distinct terms per prefix that are read in parallel.
const PREFIX_KEYS_MAX = 4_000; // For a prefix with more terms than that: keys that are sorted in memory.
const ADDRESSES_MAX = 1_000; // For part of an address: posting lists that are read one after another.
const IDS_MAX = 2_000; // Messages read at once for an ID prefix.
/** The gateway, its epoch and the start of the unique part (node/storage/spool/spool-id.ts). */
const ID_PREFIX = /^[a-z0-9][a-z0-9-]*\.\d+\.[0-9A-Z]+$/;

/** `postings` is null if the prefix has too many matches, in which case each message is checked with `matches`. */
interface Filter {
  readonly postings: Postings | null;
  readonly matches: (terms: ReadonlySet<string>, spoolId: string) => boolean;
}

interface SearchContext {
  readonly store: Store;
  readonly direction: Direction;
  readonly matchesAnyPart: boolean;
}

export async function searchTraces(store: Store, request: TraceSearch): Promise<TraceMatches> {
  const direction = sortDirection(request);
  const filters = await buildFilters(
    { store, direction, matchesAnyPart: request.matchesAnyPart ?? false },
    request,
  );
  const { before, limit } = request;
  const { oldest, newest } = timeBounds(request);
  const lists = filters.flatMap(({ postings }) => postings ?? []);
  const scanFilters = filters.filter(({ postings }) => postings === null);
  const needsScan = scanFilters.length > 0;
  const postingLists = lists.length > 0 ? lists : [storedPostings(store, 'time!', direction)];
  const steps = { remaining: STEPS_MAX };
  const rangeStart = request.isOldestFirst ? oldest : newest;
  const start = before !== null && direction.compare(before, rangeStart) > 0 ? before : rangeStart;
  const timeKeys: string[] = [];
  let batch: string[] = [];
  /** Filters the current batch. Returns the cursor once the page is full. */
  const flushBatch = async (): Promise<string | null> => {
    const matching = needsScan ? await filterTimeKeys(store, batch, scanFilters) : batch;
    if (needsScan) steps.remaining -= batch.length * STEPS_PER_READ;
    batch = [];
    timeKeys.push(...matching.slice(0, limit - timeKeys.length));
    return timeKeys.length >= limit ? (timeKeys.at(-1) as string) : null;
  };
  try {
    for await (const { timeKey, matches } of intersectPostings(postingLists, start, direction, steps)) {
      if (!isInTimeRange(request, timeKey)) break;
      if (matches) batch.push(timeKey);
      const isLast = steps.remaining <= 0;
      if (!isLast && batch.length < (needsScan ? SCAN_BATCH_SIZE : limit)) continue;
      const end = await flushBatch();
      // A candidate not yet checked against all lists comes first on the next page.
      if (end !== null || steps.remaining <= 0)
        return { moments: timeKeys, next: end ?? (matches ? timeKey : direction.justBefore(timeKey)) };
    }
    return { moments: timeKeys, next: await flushBatch() };
  } finally {
    for (const postings of postingLists) await postings.close();
  }
}

async function filterTimeKeys(
  store: Store,
  timeKeys: readonly string[],
  filters: readonly Filter[],
): Promise<string[]> {
  const stored = await store.getMany(timeKeys.map((timeKey) => `mail!${spoolIdFromTimeKey(timeKey)}`));
  return timeKeys.filter((timeKey, i) => {
    const json = stored[i];
    const terms =
      json === undefined ? new Set<string>() : extractSearchTerms(JSON.parse(json) as MessageRecords);
    return filters.every(({ matches }) => matches(terms, spoolIdFromTimeKey(timeKey)));
  });
}

async function buildFilters(context: SearchContext, request: TraceSearch): Promise<Filter[]> {
  const filters = exactCriteria(request).map((terms) => exactFilter(context, terms));
  for (const [field, text] of fieldCriteria(request)) filters.push(await textFilter(context, [field], text));
  for (const word of searchWords(request.search)) {
    filters.push((await idFilter(context, word)) ?? (await textFilter(context, WORD_FIELDS, word)));
  }
  return filters;
}

function exactFilter({ store, direction }: SearchContext, terms: readonly string[]): Filter {
  return {
    postings: unionPostings(
      terms.map((term) => storedPostings(store, termPrefix(term), direction)),
      direction,
    ),
    matches: (messageTerms) => terms.some((term) => messageTerms.has(term)),
  };
}

/** Exact terms take precedence, so that a complete address is not treated as part of another. */
async function textFilter(
  context: SearchContext,
  fields: readonly TermField[],
  text: string,
): Promise<Filter> {
  const { store, direction, matchesAnyPart } = context;
  const addressFields = matchesAnyPart ? fields.filter(isAddressField) : [];
  const prefixes = toTermPrefixes(fields, text);
  // A word such as `winter` may be a server's complete name, and still be meant as part of an address.
  if (addressFields.length === 0 || text.includes('@')) {
    const exactTerms: string[] = [];
    for (const term of prefixes) if (await isKnownTerm(store, term)) exactTerms.push(term);
    if (exactTerms.length > 0) return exactFilter(context, exactTerms);
  }
  const matches = createTextMatcher(fields, text, context);
  const addresses =
    addressFields.length === 0
      ? []
      : await findAddressesContaining(store, normaliseValue(text), ADDRESSES_MAX);
  if (addresses === null) return { postings: null, matches };
  const addressTerms = addressFields.flatMap((field) => addresses.map((address) => toTerm(field, address)));
  const terms = await termsWithPrefix(store, prefixes);
  if (terms !== null && addresses.length <= TERMS_MAX)
    return { ...exactFilter(context, [...new Set([...terms, ...addressTerms])]), matches };
  const keyPrefixes = [...prefixes.map((prefix) => `term!${prefix}`), ...addressTerms.map(termPrefix)];
  const timeKeys = await readTimeKeys(store, keyPrefixes);
  return { postings: timeKeys && inMemoryPostings(timeKeys, direction), matches };
}

/** The time keys of the index keys with these prefixes, or null if there are too many to sort in memory. */
async function readTimeKeys(store: Store, keyPrefixes: readonly string[]): Promise<string[] | null> {
  const timeKeys: string[] = [];
  for (const start of keyPrefixes) {
    const range = { gte: start, lt: `${start}\uffff`, limit: PREFIX_KEYS_MAX - timeKeys.length + 1 };
    for (const key of await store.keys(range).all()) timeKeys.push(key.slice(key.indexOf('\u0000') + 1));
    if (timeKeys.length > PREFIX_KEYS_MAX) return null;
  }
  return timeKeys;
}

/** The distinct terms with these prefixes, or null if there are too many to read in parallel. */
async function termsWithPrefix(store: Store, prefixes: readonly string[]): Promise<string[] | null> {
  const terms: string[] = [];
  for (const prefix of prefixes) {
    const keys = store.keys({ gte: `term!${prefix}`, lt: `term!${prefix}\uffff` });
    try {
      for (let key = await keys.next(); key !== undefined; key = await keys.next()) {
        const term = key.slice('term!'.length, key.indexOf('\u0000'));
        terms.push(term);
        if (terms.length > TERMS_MAX) return null;
        keys.seek(`term!${term}\u0001`);
      }
    } finally {
      await keys.close();
    }
  }
  return terms;
}

/** Matches a message ID, a derived ID or an ID prefix. Returns null if the word is none of these. */
async function idFilter(context: SearchContext, word: string): Promise<Filter | null> {
  const { store, direction } = context;
  const id = toSpoolId(word);
  const stored = await store.get(`mail!${id}`);
  if (stored === undefined && isSystemMailId(id)) return exactFilter(context, [toTerm('notice', id)]);
  const entries: [string, string][] = stored === undefined ? [] : [[id, stored]];
  if (entries.length === 0 && ID_PREFIX.test(word)) {
    const range = { gte: `mail!${word}`, lt: `mail!${word}\uffff`, limit: IDS_MAX + 1 };
    for (const [key, value] of await store.iterator(range).all())
      entries.push([key.slice('mail!'.length), value]);
  }
  if (entries.length === 0) return null;
  if (entries.length > IDS_MAX) return { postings: null, matches: (_, spoolId) => spoolId.startsWith(word) };
  const timeKeys = entries.map(([spoolId, value]) => toTimeKey(JSON.parse(value) as MessageRecords, spoolId));
  return { postings: inMemoryPostings(timeKeys, direction), matches: () => true };
}

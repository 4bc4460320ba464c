/** Counts what content conditions look for in a message. Texts are matched here, and documents in the confined process. */
import type { Octets } from '#domain/formats/mime/octets.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { combineQueries } from '#domain/policy/content/combined-query.ts';
import type { ContentMatcher, ContentScan, FoundValues } from '#domain/policy/content/content-matcher.ts';
import {
  COUNT_MAX,
  type ContentCounts,
  type ContentQuery,
  type CountKey,
} from '#domain/policy/content/content-query.ts';
import type { Inspection, Place, PlacedQuery, UnreadableCause } from '#domain/policy/content/inspection.ts';
import { loadContentMatcher } from '#node/formats/content/load-matcher.ts';
import { budgetedReader } from './document-budget.ts';
import { messageLimits } from './limits.ts';
import { type PartReader, readMessageParts } from './message-parts.ts';
import type { DocumentPort, DocumentRequest } from './port.ts';

/** Per message. More text would hold up the other messages of the thread, so it goes to the confined process. */
const OWN_CHARACTERS_MAX = 1_000_000;

const matchers = new WeakMap<ContentQuery, ContentMatcher>();

/** Returns one result per query. Rejects with the code `unavailable` if a document is needed and no process can read it. */
export async function inspectMessage(
  octets: Octets,
  entity: MimeEntity,
  queries: readonly PlacedQuery[],
  { documents }: { readonly documents: DocumentPort },
): Promise<Inspection[]> {
  const tallies: Tally[] = [];
  const results = new Map<PlacedQuery, () => Inspection>();
  // A value counts in the first place that has it, so only queries with the same places can share a search.
  for (const group of Map.groupBy(queries, (placed) => placed.in.toSorted().join()).values()) {
    const { query, countsOf } = combineQueries(group.map((placed) => placed.query));
    const matcher = matchers.get(query) ?? (await loadContentMatcher(query));
    matchers.set(query, matcher);
    const tally = new Tally({ query, in: group[0]!.in }, matcher);
    tallies.push(tally);
    for (const [i, placed] of group.entries())
      results.set(placed, () => tally.result((counts) => countsOf(i, counts)));
  }
  const limits = messageLimits();
  const read = budgetedReader(documents, limits);
  let ownCharacters = OWN_CHARACTERS_MAX;

  const interestedIn = (places: readonly Place[]): (readonly [Tally, Place])[] =>
    tallies.flatMap((tally) => {
      const place = places.find((one) => tally.placed.in.includes(one));
      return place ? [[tally, place] as const] : [];
    });

  async function readConfined(
    document: Pick<DocumentRequest, 'bytes' | 'isText' | 'depth'>,
    places: readonly Place[],
  ): Promise<void> {
    const interested = interestedIn(places);
    if (interested.length === 0) return;
    const searches = interested.map(([tally]) => ({ query: tally.placed.query, found: tally.found() }));
    const { matches, unreadable } = await read(document, { do: 'count', searches });
    for (const [i, [tally, place]] of interested.entries()) {
      const match = matches?.[i];
      if (match) tally.add(place, match.counts, match.found);
      for (const cause of unreadable) tally.unreadable(place, cause);
    }
  }

  const document: PartReader['document'] = (bytes, depth, places) =>
    readConfined({ bytes, isText: false, depth }, places);

  await readMessageParts(octets, entity, {
    places: new Set(queries.flatMap((query) => query.in)),
    limits,
    text(text, places) {
      const interested = text === '' ? [] : interestedIn(places);
      if (interested.length === 0) return;
      if (text.length > ownCharacters)
        return readConfined({ bytes: Buffer.from(text), isText: true, depth: 0 }, places);
      ownCharacters -= text.length;
      for (const [tally, place] of interested) tally.match(place, text);
      return;
    },
    document,
    longText: document,
    unknownCharset(places) {
      this.unreadable('unsupported', places);
    },
    unreadable(cause, places) {
      for (const [tally, place] of interestedIn(places)) tally.unreadable(place, cause);
    },
  });
  return queries.map((placed) => results.get(placed)!());
}

/** The result of one query so far. A value counts once, in the first place that has it. */
class Tally {
  readonly placed: PlacedQuery;
  readonly #matcher: ContentMatcher;
  readonly #counts: Record<Place, Partial<Record<CountKey, number>>> = {
    subject: {},
    body: {},
    attachments: {},
  };
  readonly #unreadable: { place: Place; cause: UnreadableCause }[] = [];
  #found: FoundValues = {};
  /** Consecutive texts in one place share a scan. */
  #open: { readonly place: Place; readonly scan: ContentScan } | null = null;

  constructor(placed: PlacedQuery, matcher: ContentMatcher) {
    this.placed = placed;
    this.#matcher = matcher;
  }

  match(place: Place, text: string): void {
    const open = this.#open?.place === place ? this.#open : { place, scan: this.#matcher.scan(this.found()) };
    this.#open = open;
    open.scan.write(text);
    open.scan.end();
  }

  add(place: Place, counts: ContentCounts, found: FoundValues): void {
    for (const [key, count] of Object.entries(counts) as [CountKey, number][]) {
      const total = Object.values(this.#counts).reduce((sum, one) => sum + (one[key] ?? 0), 0);
      const added = Math.min(count, COUNT_MAX - total);
      if (added > 0) this.#counts[place][key] = (this.#counts[place][key] ?? 0) + added;
    }
    this.#found = found;
  }

  unreadable(place: Place, cause: UnreadableCause): void {
    if (!this.#unreadable.some((one) => one.place === place && one.cause === cause))
      this.#unreadable.push({ place, cause });
  }

  found(): FoundValues {
    this.#close();
    return this.#found;
  }

  result(select: (counts: ContentCounts) => ContentCounts): Inspection {
    this.#close();
    const { subject, body, attachments } = this.#counts;
    const counts = { subject: select(subject), body: select(body), attachments: select(attachments) };
    return { counts, unreadable: this.#unreadable };
  }

  #close(): void {
    if (this.#open) this.add(this.#open.place, this.#open.scan.counts(), this.#open.scan.found());
    this.#open = null;
  }
}

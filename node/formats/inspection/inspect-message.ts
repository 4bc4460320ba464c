/** Counts the matches of content conditions in a message. Texts are matched here, and documents in the confined process. */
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
import type { Inspection, Place, ScopedQuery, UnreadableCause } from '#domain/policy/content/inspection.ts';
import { loadContentMatcher } from '#node/formats/content/load-matcher.ts';
import { createBudgetedReader } from './document-budget.ts';
import { createMessageLimits } from './limits.ts';
import { type PartReader, readMessageParts } from './message-parts.ts';
import { packQuery } from './packed-query.ts';
import { createPictureJudge, identifyPicture } from './picture-judge.ts';
import type { DocumentPort, DocumentRequest, FoundPicture } from './port.ts';

/** Per message. More text would hold up the other messages of the thread, so it goes to the confined process. */
const IN_THREAD_CHARACTERS_MAX = 1_000_000;

/** Promises, so that the messages of a burst do not each compile the same matcher. */
const matchers = new WeakMap<ContentQuery, Promise<ContentMatcher>>();

function getMatcher(query: ContentQuery): Promise<ContentMatcher> {
  let matcher = matchers.get(query);
  if (matcher === undefined) {
    matcher = loadContentMatcher(query);
    matchers.set(query, matcher);
    matcher.catch(() => matchers.delete(query));
  }
  return matcher;
}

export interface InspectedPicture {
  /** The SHA-256 hash of the picture file, in lowercase hexadecimal. */
  readonly hash: string;
  /** In pixels; 0 if the format is not known. */
  readonly width: number;
  readonly height: number;
  /** The file name of the picture, or of the attachment that contains it. Empty if there is none. */
  readonly name: string;
  /** False if it made the message unreadable. */
  readonly isReadable: boolean;
}

export interface InspectionOptions {
  readonly documents: DocumentPort;
  /** The hashes of the pictures that an operator has marked as harmless. They are skipped wherever they are. */
  readonly knownPictures?: ReadonlySet<string> | undefined;
  /** Also called for a picture that is skipped, and may be called more than once for the same one. */
  readonly onPicture?: ((picture: InspectedPicture) => void) | undefined;
}

/** Returns one result per query. Rejects with the code `unavailable` if a document is needed and no process can read it. */
export async function inspectMessage(
  octets: Octets,
  entity: MimeEntity,
  queries: readonly ScopedQuery[],
  { documents, knownPictures, onPicture }: InspectionOptions,
): Promise<Inspection[]> {
  const { tallies, results } = await createTallies(queries);
  const limits = createMessageLimits();
  const read = createBudgetedReader(documents, limits);
  const judgePicture = createPictureJudge(documents, limits, knownPictures);
  let remainingCharacters = IN_THREAD_CHARACTERS_MAX;

  const findTallies = (places: readonly Place[]): (readonly [QueryTally, Place])[] =>
    tallies.flatMap((tally) => {
      const place = places.find((candidate) => tally.scopedQuery.in.includes(candidate));
      return place ? [[tally, place] as const] : [];
    });

  async function readConfined(
    document: Pick<DocumentRequest, 'bytes' | 'isText' | 'depth'>,
    places: readonly Place[],
    name = '',
  ): Promise<void> {
    const targets = findTallies(places);
    if (targets.length === 0) return;
    const searches = targets.map(([tally]) => ({
      query: packQuery(tally.scopedQuery.query),
      found: tally.found(),
    }));
    const { matches, unreadable, pictures = [] } = await read(document, { kind: 'count', searches });
    for (const [i, [tally, place]] of targets.entries()) {
      const match = matches?.[i];
      if (match) tally.add(place, match.counts, match.found);
      for (const cause of unreadable) tally.reportUnreadable(place, cause);
    }
    // Pages come last, so that they cannot use up the time for pictures that OCR could clear.
    const isPage = ({ placement }: FoundPicture): number => Number(placement === 'page');
    for (const picture of pictures.toSorted((a, b) => isPage(a) - isPage(b)))
      await readPicture(picture, places, name);
  }

  async function readPicture(picture: FoundPicture, places: readonly Place[], name: string): Promise<void> {
    const targets = findTallies(places);
    if (targets.length === 0) return;
    const verdict = await judgePicture(picture);
    const { text, isReadable } = verdict ?? { text: '', isReadable: true };
    onPicture?.({ ...identifyPicture(picture.bytes), name, isReadable });
    await readText(text, places);
    if (isReadable) return;
    for (const [tally, place] of targets) tally.reportUnreadable(place, 'no-text');
  }

  function readText(text: string, places: readonly Place[]): Promise<void> | undefined {
    const targets = text === '' ? [] : findTallies(places);
    if (targets.length === 0) return;
    if (text.length > remainingCharacters)
      return readConfined({ bytes: Buffer.from(text), isText: true, depth: 0 }, places);
    remainingCharacters -= text.length;
    for (const [tally, place] of targets) tally.match(place, text);
    return;
  }

  const document: PartReader['document'] = (bytes, depth, places, name) =>
    readConfined({ bytes, isText: false, depth }, places, name);

  await readMessageParts(octets, entity, {
    places: new Set(queries.flatMap((query) => query.in)),
    limits,
    text: readText,
    picture: readPicture,
    document,
    longText: document,
    reportUnknownCharset(places) {
      this.reportUnreadable('unsupported', places);
    },
    reportUnreadable(cause, places) {
      for (const [tally, place] of findTallies(places)) tally.reportUnreadable(place, cause);
    },
  });
  return queries.map((scopedQuery) => results.get(scopedQuery)!());
}

/** Creates one tally for each group of queries that share a search, and for each query a function that reads its result. */
async function createTallies(
  queries: readonly ScopedQuery[],
): Promise<{ tallies: QueryTally[]; results: Map<ScopedQuery, () => Inspection> }> {
  const tallies: QueryTally[] = [];
  const results = new Map<ScopedQuery, () => Inspection>();
  // A value counts in the first place that has it, so only queries with the same places can share a search.
  for (const group of Map.groupBy(queries, (scopedQuery) => scopedQuery.in.toSorted().join()).values()) {
    const { query, splitCounts } = combineQueries(group.map((scopedQuery) => scopedQuery.query));
    const tally = new QueryTally({ query, in: group[0]!.in }, await getMatcher(query));
    tallies.push(tally);
    for (const [i, scopedQuery] of group.entries())
      results.set(scopedQuery, () => tally.result((counts) => splitCounts(i, counts)));
  }
  return { tallies, results };
}

/** The result of one query so far. A value counts once, in the first place that has it. */
class QueryTally {
  readonly scopedQuery: ScopedQuery;
  readonly #matcher: ContentMatcher;
  readonly #counts: Record<Place, Partial<Record<CountKey, number>>> = {
    subject: {},
    body: {},
    attachments: {},
  };
  readonly #unreadable: { place: Place; cause: UnreadableCause }[] = [];
  #found: FoundValues = {};
  /** Consecutive texts in one place share a scan. */
  #openScan: { readonly place: Place; readonly scan: ContentScan } | null = null;

  constructor(scopedQuery: ScopedQuery, matcher: ContentMatcher) {
    this.scopedQuery = scopedQuery;
    this.#matcher = matcher;
  }

  match(place: Place, text: string): void {
    const open =
      this.#openScan?.place === place ? this.#openScan : { place, scan: this.#matcher.scan(this.found()) };
    this.#openScan = open;
    open.scan.write(text);
    open.scan.end();
  }

  add(place: Place, counts: ContentCounts, found: FoundValues): void {
    for (const [key, count] of Object.entries(counts) as [CountKey, number][]) {
      const total = Object.values(this.#counts).reduce(
        (sum, placeCounts) => sum + (placeCounts[key] ?? 0),
        0,
      );
      const added = Math.min(count, COUNT_MAX - total);
      if (added > 0) this.#counts[place][key] = (this.#counts[place][key] ?? 0) + added;
    }
    this.#found = found;
  }

  reportUnreadable(place: Place, cause: UnreadableCause): void {
    if (!this.#unreadable.some((entry) => entry.place === place && entry.cause === cause))
      this.#unreadable.push({ place, cause });
  }

  found(): FoundValues {
    this.#closeScan();
    return this.#found;
  }

  result(select: (counts: ContentCounts) => ContentCounts): Inspection {
    this.#closeScan();
    const { subject, body, attachments } = this.#counts;
    const counts = { subject: select(subject), body: select(body), attachments: select(attachments) };
    return { counts, unreadable: this.#unreadable };
  }

  #closeScan(): void {
    if (this.#openScan)
      this.add(this.#openScan.place, this.#openScan.scan.counts(), this.#openScan.scan.found());
    this.#openScan = null;
  }
}

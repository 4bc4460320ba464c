/** Counts the matches of content conditions in a message. Texts are matched here, and documents in the confined process. */
import type { Octets } from '#domain/formats/mime/octets.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import type { Inspection, Place, ScopedQuery, UnreadableCause } from '#domain/policy/content/inspection.ts';
import { freeBuffer } from '#node/platform/runtime/free-buffer.ts';
import { createBudgetedReader } from './document-budget.ts';
import { createMessageLimits } from './limits.ts';
import { readMessageParts } from './message-parts.ts';
import { packQuery } from './packed-query.ts';
import type { PartReader, Places } from './part-context.ts';
import { createPictureJudge, identifyPicture } from './picture-judge.ts';
import type { DocumentPort, DocumentRequest, FoundPicture } from './port.ts';
import { createTallies, type QueryTally } from './query-tally.ts';

/** Per message. More text would hold up the other messages of the thread, so it goes to the confined process. */
const IN_THREAD_CHARACTERS_MAX = 1_000_000;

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
  options: InspectionOptions,
): Promise<Inspection[]> {
  const { tallies, results } = await createTallies(queries);
  await readMessageParts(octets, entity, new CountingReader(queries, tallies, options));
  return queries.map((scopedQuery) => results.get(scopedQuery)!());
}

/** Searches each part of one message, and adds the matches to the tallies that cover its place. */
class CountingReader implements PartReader {
  readonly places: ReadonlySet<Place>;
  readonly limits = createMessageLimits();
  readonly #tallies: readonly QueryTally[];
  readonly #readDocument: ReturnType<typeof createBudgetedReader>;
  readonly #judgePicture: ReturnType<typeof createPictureJudge>;
  readonly #onPicture: InspectionOptions['onPicture'];
  #remainingCharacters = IN_THREAD_CHARACTERS_MAX;

  constructor(
    queries: readonly ScopedQuery[],
    tallies: readonly QueryTally[],
    { documents, knownPictures, onPicture }: InspectionOptions,
  ) {
    this.places = new Set(queries.flatMap((query) => query.in));
    this.#tallies = tallies;
    this.#readDocument = createBudgetedReader(documents, this.limits);
    this.#judgePicture = createPictureJudge(documents, this.limits, knownPictures);
    this.#onPicture = onPicture;
  }

  text(text: string, places: Places): Promise<void> | undefined {
    const targets = text === '' ? [] : this.#findTallies(places);
    if (targets.length === 0) return;
    if (text.length > this.#remainingCharacters)
      return this.#readConfined({ bytes: Buffer.from(text), isText: true, depth: 0 }, places);
    this.#remainingCharacters -= text.length;
    for (const [tally, place] of targets) tally.match(place, text);
    return;
  }

  async document(bytes: Buffer, depth: number, places: Places, name?: string): Promise<void> {
    await this.#readConfined({ bytes, isText: false, depth }, places, name);
    freeBuffer(bytes);
  }

  longText(message: Buffer, depth: number, places: Places): Promise<void> {
    return this.document(message, depth, places);
  }

  async picture(picture: FoundPicture, places: Places, name: string): Promise<void> {
    const targets = this.#findTallies(places);
    if (targets.length === 0) return;
    const verdict = await this.#judgePicture(picture);
    const { text, isReadable } = verdict ?? { text: '', isReadable: true };
    this.#onPicture?.({ ...identifyPicture(picture.bytes), name, isReadable });
    await this.text(text, places);
    if (isReadable) return;
    for (const [tally, place] of targets) tally.reportUnreadable(place, 'no-text');
  }

  reportUnknownCharset(places: Places): void {
    this.reportUnreadable('unsupported', places);
  }

  reportUnreadable(cause: UnreadableCause, places: Places): void {
    for (const [tally, place] of this.#findTallies(places)) tally.reportUnreadable(place, cause);
  }

  /** The tallies that search any of the places, each with the first such place. */
  #findTallies(places: Places): (readonly [QueryTally, Place])[] {
    return this.#tallies.flatMap((tally) => {
      const place = places.find((candidate) => tally.scopedQuery.in.includes(candidate));
      return place ? [[tally, place] as const] : [];
    });
  }

  async #readConfined(
    document: Pick<DocumentRequest, 'bytes' | 'isText' | 'depth'>,
    places: Places,
    name = '',
  ): Promise<void> {
    const targets = this.#findTallies(places);
    if (targets.length === 0) return;
    const searches = targets.map(([tally]) => ({
      query: packQuery(tally.scopedQuery.query),
      found: tally.found(),
    }));
    const {
      matches,
      unreadable,
      pictures = [],
    } = await this.#readDocument(document, { kind: 'count', searches });
    for (const [i, [tally, place]] of targets.entries()) {
      const match = matches?.[i];
      if (match) tally.add(place, match.counts, match.found);
      for (const cause of unreadable) tally.reportUnreadable(place, cause);
    }
    // Pages come last, so that they cannot use up the time for pictures that OCR could clear.
    const isPage = ({ placement }: FoundPicture): number => Number(placement === 'page');
    for (const picture of pictures.toSorted((a, b) => isPage(a) - isPage(b)))
      await this.picture(picture, places, name);
  }
}

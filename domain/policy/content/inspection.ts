/** The result of looking for a content query in a message. It holds no text. */
import type { ContentCounts, ContentQuery } from './content-query.ts';

/** `attachments` includes file names, and everything in attached messages. */
export type Place = 'subject' | 'body' | 'attachments';

/** `no-text`: a scan, a photo or a recording. */
export const UNREADABLE_CAUSES = [
  'encrypted',
  'no-text',
  'too-large',
  'too-deep',
  'damaged',
  'unsupported',
] as const;
export type UnreadableCause = (typeof UNREADABLE_CAUSES)[number];

export interface ScopedQuery {
  readonly query: ContentQuery;
  readonly in: readonly Place[];
}

export interface Inspection {
  /** A value counts once, in the first place that has it, so the sum over the places is the number of distinct values. */
  readonly counts: Readonly<Record<Place, ContentCounts>>;
  /** Each cause is listed once per place. */
  readonly unreadable: readonly { readonly place: Place; readonly cause: UnreadableCause }[];
}

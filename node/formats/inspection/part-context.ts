/** The reader that receives the parts of a message, and the position of a part, which determines where its matches count. */
import { createTnefBudget, type TnefBudget } from '#domain/formats/tnef/read-tnef.ts';
import type { Place, UnreadableCause } from '#domain/policy/content/inspection.ts';
import type { DocumentLimits } from '#node/formats/documents/reader-context.ts';
import type { FoundPicture } from './port.ts';

/** Where a part is: subject, body or attachments. There are several if this is unknown, as for ciphertext. */
export type Places = readonly Place[];

interface FoundFile {
  readonly name: string;
  /** The declared media type; empty if there is none. */
  readonly declaredType: string;
  /** The media type detected from its first bytes. */
  readonly type: string;
  readonly bytes: Buffer;
}

export interface PartReader {
  /** Parts in other places are not decoded. */
  readonly places: ReadonlySet<Place>;
  readonly limits: DocumentLimits;
  /** Only what a mail client shows as a file is of interest, so bare base64 in a text is not decoded. */
  readonly filesOnly?: boolean;
  text(text: string, places: Places): Promise<void> | void;
  /** Nothing else uses `bytes` afterwards. */
  document(bytes: Buffer, depth: number, places: Places, name?: string): Promise<void> | void;
  picture(picture: FoundPicture, places: Places, name: string): Promise<void> | void;
  /** Receives text that is too long to decode in a worker thread, wrapped in a MIME message. */
  longText?(message: Buffer, depth: number, places: Places): Promise<void> | void;
  reportUnreadable(cause: UnreadableCause, places: Places): void;
  /** A text may have been misread. Unlike an unreadable part, it hides no file. */
  reportUnknownCharset(places: Places): void;
  /** Called for each attachment, before it is read. */
  file?(file: FoundFile): Promise<void>;
}

export interface PartContext {
  readonly reader: PartReader;
  readonly tnef: TnefBudget;
  /** The content IDs that the HTML so far refers to. */
  readonly referencedContentIds: Set<string>;
  /** The number of files and wrappers around the part. */
  readonly depth: number;
  /** Everything inside an attachment counts as an attachment. */
  readonly isAttached: boolean;
  /** The attachment holds the text of the message, so it counts as the body too. */
  readonly isDecryptedText?: boolean;
}

export const ATTACHMENTS: Places = ['attachments'];
const BODY_OR_ATTACHMENTS: Places = ['body', 'attachments'];

export const attachmentPlaces = ({ isDecryptedText }: PartContext): Places =>
  isDecryptedText ? BODY_OR_ATTACHMENTS : ATTACHMENTS;

export const bodyPlaces = (context: PartContext): Places =>
  context.isAttached ? attachmentPlaces(context) : ['body'];

export const possiblePlaces = (context: PartContext): Places =>
  context.isAttached ? attachmentPlaces(context) : BODY_OR_ATTACHMENTS;

export const createContext = (
  reader: PartReader,
  { depth, isAttached }: Pick<PartContext, 'depth' | 'isAttached'>,
): PartContext => ({
  reader,
  tnef: createTnefBudget(),
  referencedContentIds: new Set(),
  depth,
  isAttached,
});

export const nestedContext = (context: PartContext): PartContext => ({
  ...context,
  depth: context.depth + 1,
});

export const attachedContext = (context: PartContext): PartContext => ({ ...context, isAttached: true });

export const isSearched = (places: Places, { reader }: PartContext): boolean =>
  places.some((place) => reader.places.has(place));

/** The types that `readDocument` shares with its caller and with the reader of each format. */

import type { UnreadableCause } from '#domain/policy/content/inspection.ts';

/** Readers decrement these values, so one object limits all the documents of a message together. */
export interface DocumentLimits {
  /** Bytes that may still be unpacked from archives and documents. */
  unpackedBytes: number;
  /** Files that may still be opened inside archives and documents. */
  files: number;
  /** Characters of text that may still be emitted. */
  characters: number;
  /** The deepest level that is read. An attachment is at level 0, and a file in it at level 1. */
  readonly depthMax: number;
}

/**
 * Where a picture is, from the most lenient judgement to the strictest. `figure`: a chart or a logo in a PDF, which only has to
 * go through OCR. `illustration`: in a document with plenty of text.
 * `inline`: in the text of a message. `attached`: a file of its own, or in a document with little text. `page`: a scanned page.
 */
export const PICTURE_PLACEMENTS = ['figure', 'illustration', 'inline', 'attached', 'page'] as const;
export type PicturePlacement = (typeof PICTURE_PLACEMENTS)[number];

export interface PictureSink {
  /** The text in the pictures will be recognised. */
  readonly hasOcr: boolean;
  wants(isPageSized: boolean): boolean;
  /** Returns false if there is no room for the picture, which is then unreadable. */
  add(bytes: Buffer, placement: PicturePlacement): boolean;
}

export interface DocumentSink {
  /** A chunk may end inside a word. A tab separates cells; a line feed ends a paragraph, a row or a file. */
  text(chunk: string): void;
  /** Called at most once per file and cause. `type` is that of the innermost file. The rest is still read. */
  reportUnreadable(cause: UnreadableCause, type: string): void;
  /** Reads an email found at level `depth`. Its attachments are one level deeper. */
  message(bytes: Uint8Array, depth: number): Promise<void> | void;
  /** Called with the media type of the document, and of each file in it. A file is not read if this returns false. */
  file?(type: string, depth: number, bytes: Uint8Array): unknown;
  /** Without it, every picture but an illustration is reported as unreadable. */
  readonly pictures?: PictureSink | undefined;
  /** Only the files in the document are of interest, so readers may skip its text. */
  readonly filesOnly?: boolean;
  /** A person will read the text, so it stays as it was written: nothing is repeated in another order or decoded. */
  readonly isPreview?: boolean;
}

/** The output and the limits for one file. */
export interface ReaderContext {
  /** See `DocumentSink`. */
  readonly filesOnly: boolean;
  readonly isPreview: boolean;
  /** See `PictureSink`. */
  readonly hasOcr: boolean;
  write(text: string): void;
  /** Text that even a scan has, such as properties, page headers and the prompts of a template. */
  writeAuxiliary(text: string): void;
  /** Counts audio, video or a picture that cannot be extracted. A document with these and little text counts as a scan. */
  reportPicture(sizeBytes: number): void;
  /**
   * Whether a picture is worth extracting for `readPicture`. False if nothing will look at its pixels, as in a preview, or if
   * the budget for such pictures is spent. It does not depend on OCR, because known pictures and screenshots are found without it.
   */
  wantsPicture(isPageSized: boolean): boolean;
  /**
   * Passes a picture to the sink, which judges it later, so the reader reports nothing. A page-sized picture makes the document
   * unreadable unless it is a known picture. Without `isPageSized`, the picture's own dimensions decide.
   */
  readPicture(bytes: Buffer, isPageSized?: boolean): void;
  /** Passes a picture that looks harmless by its place and pixels to the sink, so that OCR can search it for text. Needs `hasOcr`. */
  readFigure(bytes: Buffer): void;
  reportUnreadable(cause: UnreadableCause): void;
  /** The bytes that may still be unpacked. */
  unpackedBytesLeft(): number;
  /** Call before unpacking. Throws UnreadableError if the limit does not allow it. */
  reserveUnpackedBytes(sizeBytes: number): void;
  /** Reads a file of an archive. Its failures are reported, not thrown. */
  readFile(bytes: Buffer): Promise<void>;
  /** Like `readFile`, but a picture is an illustration of this document. */
  readEmbedded(bytes: Buffer): Promise<void>;
  readMessage(bytes: Buffer): Promise<void>;
}

/** With less text than this, a large picture is a scan. The line that a fax machine or a scanner adds is shorter. */
export const SCAN_CHARACTERS = 200;

/** Any other error of a reader means `damaged`. */
export class UnreadableError extends Error {
  override readonly cause: UnreadableCause;

  constructor(cause: UnreadableCause) {
    super(cause);
    this.cause = cause;
  }
}

/** Reads one part of a file. A failure is reported, not thrown, so the other parts are still read. */
export async function tryRead(context: ReaderContext, read: () => Promise<void> | void): Promise<void> {
  try {
    await read();
  } catch (error) {
    context.reportUnreadable(toUnreadableCause(error));
  }
}

export const toUnreadableCause = (error: unknown): UnreadableCause =>
  error instanceof UnreadableError ? error.cause : 'damaged';

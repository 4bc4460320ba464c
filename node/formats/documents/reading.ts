/** What `readDocument` takes from its caller, and what it gives to the reader of each format. */

import type { UnreadableCause } from '#domain/policy/content/inspection.ts';

/** Reading counts the amounts down, so one object limits all the documents of a message together. */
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

export interface DocumentSink {
  /** A chunk may end inside a word. A tab separates cells; a line feed ends a paragraph, a row or a file. */
  text(chunk: string): void;
  /** Called at most once per file and cause. `type` is that of the innermost file. The rest is still read. */
  unreadable(cause: UnreadableCause, type: string): void;
  /** Reads an email found at level `depth`. Its attachments are one level deeper. */
  message(bytes: Uint8Array, depth: number): Promise<void> | void;
  /** Called with the media type of the document, and of each file in it. A file is not read if this returns false. */
  file?(type: string, depth: number, bytes: Uint8Array): unknown;
  /** Only the files in the document are of interest, so readers may skip its text. */
  readonly onlyFiles?: boolean;
}

/** One file that is being read. */
export interface Reading {
  /** See `DocumentSink`. */
  readonly onlyFiles: boolean;
  write(text: string): void;
  /** Text that even a scan has, such as properties, page headers and the prompts of a template. */
  writeAside(text: string): void;
  /** Notes a picture, which makes a document with little text a scan. */
  picture(sizeBytes: number): void;
  unreadable(cause: UnreadableCause): void;
  /** The bytes that may still be unpacked. */
  unpackedBytesLeft(): number;
  /** Call before unpacking. Throws Unreadable if the limit does not allow it. */
  unpack(sizeBytes: number): void;
  /** Reads a file of an archive. Its failures are reported, not thrown. */
  readFile(bytes: Buffer): Promise<void>;
  /** Like `readFile`, but a picture is an illustration of this document. */
  readEmbedded(bytes: Buffer): Promise<void>;
  readMessage(bytes: Buffer): Promise<void>;
}

/** With less text than this, a large picture is a scan. The line that a fax machine or a scanner adds is shorter. */
export const SCAN_CHARACTERS = 200;

/** Any other error of a reader means `damaged`. */
export class Unreadable extends Error {
  override readonly cause: UnreadableCause;

  constructor(cause: UnreadableCause) {
    super(cause);
    this.cause = cause;
  }
}

/** Reads one piece of a file. If that fails, the other pieces are still read. */
export async function attempt(reading: Reading, read: () => Promise<void> | void): Promise<void> {
  try {
    await read();
  } catch (error) {
    reading.unreadable(causeOf(error));
  }
}

export const causeOf = (error: unknown): UnreadableCause =>
  error instanceof Unreadable ? error.cause : 'damaged';

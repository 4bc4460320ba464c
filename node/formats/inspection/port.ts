/** The interface to the confined process that reads documents. */

import type { ContentCounts } from '#domain/policy/content/content-query.ts';
import type { UnreadableCause } from '#domain/policy/content/inspection.ts';
import type { FoundValues } from '#domain/policy/content/scoring.ts';
import { READER_STARVED } from '#domain/policy/planning/quarantine-reason.ts';
import type { DocumentLimits, PicturePlacement } from '#node/formats/documents/reader-context.ts';
import type { PictureExamination, PictureFeatures } from '#node/formats/pictures/examine-picture.ts';
import type { RecognisedText } from '#node/formats/pictures/recognised-text.ts';
import type { ErrorSubcode } from '#node/platform/ipc/error-subcode.ts';
import type { PackedQuery } from './packed-query.ts';

/** A query, with the hashes of the values already found in the message. They are not counted again. */
interface ContentSearch {
  readonly query: PackedQuery;
  readonly found: FoundValues;
}

export interface FoundPicture {
  readonly bytes: Uint8Array;
  readonly placement: PicturePlacement;
}

export interface PictureReading extends PictureFeatures {
  /** Absent without OCR. */
  readonly recognised?: RecognisedText;
}

export type DocumentTask =
  /** `hasOcr` is set by picture-readings.ts. */
  | { readonly kind: 'count'; readonly searches: readonly ContentSearch[]; readonly hasOcr?: boolean }
  | { readonly kind: 'text'; readonly charactersMax: number }
  /** Examines a picture and recognises its text (picture-readings.ts). Without OCR, a page is not even examined. */
  | { readonly kind: 'picture'; readonly isPage: boolean; readonly allowsOcr: boolean }
  /** The part of `picture` that the confined process does. */
  | { readonly kind: 'examine'; readonly wantsSheet: boolean }
  | { readonly kind: 'detect' }
  | { readonly kind: 'thread' }
  | { readonly kind: 'check'; readonly memberBytesMax: number };

export interface DocumentRequest {
  readonly task: DocumentTask;
  readonly bytes: Uint8Array;
  /** The bytes are UTF-8 text that only needs to be matched. */
  readonly isText: boolean;
  readonly depth: number;
  readonly limits: DocumentLimits;
  /** Processor time, so that the result does not depend on the host's load. */
  readonly timeoutMs: number;
  /** How long the request may wait, for a free process and for the processor. */
  readonly waitMs: number;
  /** No decision depends on it, so it is rejected unless all processes are free. */
  readonly isOptional?: boolean;
}

export interface DocumentResult {
  readonly unreadable: readonly UnreadableCause[];
  /** The limits after subtracting what this document used. */
  readonly remainingLimits: Omit<DocumentLimits, 'depthMax'>;
  /** For `count`: one per search, unless the process had to be stopped. */
  readonly matches?: readonly { readonly counts: ContentCounts; readonly found: FoundValues }[] | undefined;
  /** For `count`: the pictures in the document, each once. They are not judged yet. */
  readonly pictures?: readonly FoundPicture[] | undefined;
  /** For `picture`, unless it was not decoded. */
  readonly picture?: PictureReading | undefined;
  /** For `examine`, unless the picture cannot be decoded. */
  readonly examination?: PictureExamination | undefined;
  /** For `text`: one character more than requested, if the text goes on. */
  readonly text?: string | undefined;
  /** For `detect`: the type of the file, then those of the files in it, each once. */
  readonly types?: readonly string[] | undefined;
  /** For `thread`: the keys of an Outlook message (domain/mail/thread-keys.ts). */
  readonly threadKeys?: readonly string[] | undefined;
  /** For `check`: the files in it that a virus scanner needs to get decoded, such as messages. They are not checked yet. */
  readonly files?: readonly Uint8Array[] | undefined;
}

export interface DocumentResponse extends DocumentResult {
  /** The processor time. */
  readonly cpuTimeMs: number;
}

/** Rejects with the code `unavailable` if no process can be started or is free in time, or if the host is overloaded. */
export type DocumentPort = (request: DocumentRequest) => Promise<DocumentResponse>;

/** The prefix of a deferral reason. It also selects the advice in the alert. */
export const READER_NOT_STARTED = 'the document reader cannot be started';

export const readerUnavailable = (message: string): Error =>
  Object.assign(new Error(message), { code: 'unavailable' });

export const readerStarved = (): Error =>
  Object.assign(readerUnavailable(READER_STARVED), { subcode: 'reader-starved' satisfies ErrorSubcode });

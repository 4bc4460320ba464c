/** The preview of a quarantined message: plain text only, never markup or the bytes of a file. */
import type { UnreadableCause } from '#domain/policy/content/inspection.ts';

export interface PreviewField {
  readonly name: string;
  readonly value: string;
}

export interface PreviewPart {
  /** `html` is the text of an HTML body, followed by its link targets. `message` is an attached message, whose parts follow it. */
  readonly kind: 'text' | 'html' | 'attachment' | 'message';
  /** The number of attached messages that enclose it. */
  readonly depth: number;
  /** The file name, or empty. */
  readonly name: string;
  /** The media type that the sender declared. */
  readonly type: string;
  /** The encoded size. */
  readonly sizeBytes: number;
  /** Without control characters other than line feeds and tabs. For a `message`, its main header fields. */
  readonly text: string;
  /** The part has more text than is shown. */
  readonly isCut: boolean;
  /** Why some or all of it could not be read. `skipped`: the preview had reached its limits, or the reader was not available. */
  readonly unreadable: readonly (UnreadableCause | 'skipped')[];
}

export interface MessagePreview {
  readonly fields: readonly PreviewField[];
  readonly parts: readonly PreviewPart[];
  /** The message arrived encrypted, and was decrypted for the preview with a recipient's key. */
  readonly isDecrypted: boolean;
  /** There are more header fields or parts than are listed. */
  readonly isCut: boolean;
}

/** The fields that a mail client shows, in lower case and in the usual order. */
export const MAIN_FIELDS: readonly string[] = ['from', 'to', 'cc', 'bcc', 'date', 'subject'];

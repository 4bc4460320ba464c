/** The content of a `winmail.dat`, before it is converted to MIME parts. */
import type { Buffer } from 'node:buffer';
import type { MapiProperties } from './mapi-properties.ts';

export interface OutlookMessage {
  /** `IPM.Note` for an ordinary message. */
  readonly messageClass: string;
  readonly subject: string;
  readonly text: string;
  readonly html: OutlookHtml | null;
  readonly files: readonly OutlookFile[];
  readonly recipients: readonly OutlookRecipient[];
  readonly properties: MapiProperties;
  /** Content that cannot be converted, as phrases for the trace. */
  readonly unconverted: readonly string[];
  /** The embedded OLE objects among that content. */
  readonly objects: readonly Buffer[];
}

export interface OutlookHtml {
  /** The stored bytes, unchanged. */
  readonly octets: Buffer;
  readonly charset: string;
  readonly text: string;
}

interface FileDetails {
  /** As the sender gave it; may be empty. */
  readonly name: string;
  /** Without angle brackets; empty if the body does not refer to the file. */
  readonly contentId: string;
}

export type OutlookFile =
  | (FileDetails & { readonly kind: 'file'; readonly mediaType: string; readonly octets: Buffer })
  | (FileDetails & { readonly kind: 'message'; readonly message: OutlookMessage });

export interface OutlookRecipient {
  readonly name: string;
  /** Empty if the recipient has only an Exchange-internal address. */
  readonly address: string;
  readonly role: 'to' | 'cc' | 'bcc';
}

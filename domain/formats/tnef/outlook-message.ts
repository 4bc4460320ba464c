/** A message as Outlook packs it: what `winmail.dat` holds, before it becomes parts of a mail. */
import type { Buffer } from 'node:buffer';
import type { MapiProperties } from './mapi-properties.ts';

export interface OutlookMessage {
  /** `IPM.Note` for a letter. */
  readonly messageClass: string;
  readonly subject: string;
  readonly text: string;
  readonly html: OutlookHtml | null;
  readonly files: readonly OutlookFile[];
  readonly people: readonly OutlookPerson[];
  readonly properties: MapiProperties;
  /** What is in it and cannot be said in other words; each a phrase for the trace. */
  readonly notRead: readonly string[];
}

export interface OutlookHtml {
  /** As it is stored, so that nothing changes. */
  readonly octets: Buffer;
  readonly charset: string;
  readonly text: string;
}

interface FileFacts {
  /** As the sender gave it; may be empty. */
  readonly name: string;
  /** Without its brackets; empty when the text does not name it. */
  readonly contentId: string;
}

export type OutlookFile =
  | (FileFacts & { readonly kind: 'file'; readonly mediaType: string; readonly octets: Buffer })
  | (FileFacts & { readonly kind: 'message'; readonly message: OutlookMessage });

export interface OutlookPerson {
  readonly name: string;
  /** Empty when only Exchange knows one. */
  readonly address: string;
  readonly role: 'to' | 'cc' | 'bcc';
}

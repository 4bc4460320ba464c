/**
 * What a partner has written in webmail, on its way to the gateways: a sealed file with this header in front of the mail. Its name
 * says whose mailbox it was written in. That name is given by the webmail server, not by the session, which can speak for nobody else.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { parseFrom } from '#domain/formats/address/address-list.ts';
import { parseHeader } from '#domain/formats/mime/header.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';

const HEAD_BYTES_MAX = 256 * 1024;

export interface SubmissionHeader {
  readonly v: 1;
  /** Internal addresses. For a key upload, the uploader's contacts, who are named in the confirmation. */
  readonly recipients: readonly string[];
  /** Where the browser was, for the trace. */
  readonly peerAddress: string;
}

/** Whether its readers see this address as its author: whoever has taken over the webmail server could write another one. */
export function isWrittenBy(bytes: Octets, address: string): boolean {
  const head = Buffer.from(bytes.slice(0, Math.min(bytes.sizeBytes, HEAD_BYTES_MAX)));
  const end = head.indexOf('\r\n\r\n');
  const header = end < 0 ? null : parseHeader(head.subarray(0, end + 4), 0);
  const from = header && parseFrom(header.fields);
  return from?.ok === true && addressKey(from.address.text) === addressKey(address);
}

/** Of the partner's own key: one with the signatures of many friends. */
export const KEY_FILE_BYTES_MAX = 512 * 1024;

/** `a`: a mail; `k`: the partner's own certificates or OpenPGP key, as a file without anything private. */
export type SubmissionKind = 'a' | 'k';

export interface SubmissionName {
  readonly kind: SubmissionKind;
  readonly id: string;
  readonly mailbox: string;
}

const NAME = /^([ak])\.([0-9A-HJKMNP-TV-Z]{26})\.([0-9a-f]{32})$/;

export const formatSubmissionName = ({ kind, id, mailbox }: SubmissionName): string =>
  `${kind}.${id}.${mailbox}`;

/** Null: it is something else. */
export function parseSubmissionName(name: string): SubmissionName | null {
  const [, kind, id, mailbox] = NAME.exec(name) ?? [];
  return id === undefined || mailbox === undefined ? null : { kind: kind as SubmissionKind, id, mailbox };
}

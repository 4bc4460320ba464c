/** Prepares an outgoing message for its DKIM signature, so that no later hop has to change it. */

import { isAscii } from 'node:buffer';
import type { HeaderField } from '#domain/formats/mime/header.ts';
import { hasLongLine } from '#domain/formats/mime/long-line.ts';
import { normaliseField } from '#domain/formats/mime/normalise-field.ts';
import { joinOctets, toOctets } from '#domain/formats/mime/octets.ts';
import { toSevenBitForm } from '#domain/formats/mime/seven-bit-form.ts';
import type { QueueHeader } from '#node/storage/queue/queue-header.ts';
import type { SealedScratch } from '#node/storage/spool/sealed-scratch.ts';
import { headerBytes, splitMessage, withFields } from './mail-parts.ts';
import { type StoredParts, storeBody } from './stored-body.ts';

export type CreateScratch = () => SealedScratch;

export interface OutgoingMessage {
  readonly header: QueueHeader;
  readonly parts: StoredParts;
}

/**
 * Encodes a message so that its signature survives a next hop that supports neither 8-bit content nor UTF-8 headers
 * (RFC 6376 §5.3); otherwise `send` would have to re-encode it after signing. Lines over 998 bytes are encoded too,
 * because Postfix would break them.
 *
 * Content covered by a third party's signature is left alone, and is not sent to such a next hop
 * (node/mail/smtp-client/transmission.ts).
 */
export function toTransportForm(
  { header, parts }: OutgoingMessage,
  createScratch: CreateScratch,
): OutgoingMessage {
  const encoded = withEncodedParts({ header, parts }, createScratch);
  return encoded ?? { header, parts: withFields(parts, normaliseIfNeeded) };
}

const normaliseIfNeeded = (field: HeaderField): Uint8Array =>
  isAscii(field.raw) && !hasLongLine([field.raw]) ? field.raw : normaliseField(field);

function withEncodedParts(
  { header, parts }: OutgoingMessage,
  createScratch: CreateScratch,
): OutgoingMessage | null {
  const isBinary = header.envelope.body === 'BINARYMIME';
  if (!isBinary && parts.isTransportSafe) return null;
  const head = Buffer.concat([headerBytes(parts.header), parts.separator]);
  const form = toSevenBitForm(joinOctets([toOctets(head), parts.storedBody]));
  if (!form) return null;
  const { highOctets, hasNul, hasBareLineEnd, hasLongLine: hasOverlongLine } = form.findings;
  if (isBinary ? hasNul || hasBareLineEnd || hasOverlongLine : highOctets > 0) return null;
  const { parts: encoded } = splitMessage(form.chunks());
  if (!encoded) return null;
  const body = highOctets > 0 ? '8BITMIME' : '7BIT';
  return {
    header: { ...header, envelope: { ...header.envelope, body } },
    parts: storeBody(encoded, createScratch()),
  };
}

/**
 * A mail in the form in which every next hop takes it, so that its signature still fits behind one that takes neither 8-bit content
 * nor UTF-8 in the header (RFC 6376 §5.3): `send` would have to encode it there. Lines of more than 998 octets are encoded, too:
 * Postfix breaks them on the way.
 *
 * What somebody else's signature covers stays as it is: without such a next hop it is not sent (node/mail/smtp-client/transmission.ts).
 */
import { isAscii } from 'node:buffer';
import type { HeaderField } from '#domain/formats/mime/header.ts';
import { hasLongLine } from '#domain/formats/mime/long-line.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';
import { sevenBitForm } from '#domain/formats/mime/seven-bit-form.ts';
import { tidyField } from '#domain/formats/mime/tidy-field.ts';
import type { QueueHeader } from '#node/storage/queue/queue-header.ts';
import { type MailParts, partsOf, withFields } from './mail-parts.ts';

export interface LeavingMail {
  readonly header: QueueHeader;
  readonly parts: MailParts;
}

export function asSent({ header, parts }: LeavingMail, whole: Octets, scratchFolder: string): LeavingMail {
  const encoded = withEncodedParts({ header, parts }, whole, scratchFolder);
  return encoded ?? { header, parts: withFields(parts, tidied) };
}

const tidied = (field: HeaderField): Uint8Array =>
  isAscii(field.raw) && !hasLongLine([field.raw]) ? field.raw : tidyField(field);

function withEncodedParts(
  { header, parts }: LeavingMail,
  whole: Octets,
  scratchFolder: string,
): LeavingMail | null {
  const isBinary = header.envelope.body === 'BINARYMIME';
  if (!isBinary && isSevenBit(parts.rest) && !hasLongLine(parts.rest.chunks())) return null;
  const form = sevenBitForm(whole);
  if (!form) return null;
  const { highOctets, hasNul, hasBareLineEnd, hasLongLine: isLong } = form.findings;
  if (isBinary ? hasNul || hasBareLineEnd || isLong : highOctets > 0) return null;
  const { parts: encoded } = partsOf(form.pieces(), scratchFolder);
  const body = highOctets > 0 ? '8BITMIME' : '7BIT';
  return encoded && { header: { ...header, envelope: { ...header.envelope, body } }, parts: encoded };
}

function isSevenBit(octets: Octets): boolean {
  for (const piece of octets.chunks()) if (!isAscii(piece)) return false;
  return true;
}

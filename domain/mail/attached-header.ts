/** Reads the header of a message that is attached to another, or that a delivery report returns. */
import { Buffer } from 'node:buffer';
import { getFileName } from '#domain/formats/mime/attachment.ts';
import type { Header } from '#domain/formats/mime/header.ts';
import { type Octets, toOctets } from '#domain/formats/mime/octets.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { type MimeEntity, parseMime } from '#domain/formats/mime/tree.ts';

/** Enough for the header of an attached message. */
const ATTACHED_BYTES_MAX = 256 * 1024;

const MESSAGE_TYPE = /^(?:message\/(?:rfc822|global|global-headers)|text\/rfc822-headers)$/;

/** Null if the entity is neither an attached message nor the header of one, as a delivery report returns it. */
export function readAttachedHeader(octets: Octets, entity: MimeEntity): Header | null {
  const isMessage = MESSAGE_TYPE.test(entity.contentType.value);
  const [child] = entity.children;
  if (child) return isMessage ? child.header : null;
  if (!isMessage && !/\.eml$/i.test(getFileName(entity))) return null;
  let start = Buffer.alloc(0);
  for (const chunk of decodedBody(octets, entity)) {
    start = Buffer.concat([start, chunk]);
    if (start.length >= ATTACHED_BYTES_MAX) break;
  }
  const parsed = parseMime(toOctets(start));
  return parsed.kind === 'continue' ? parsed.value.header : null;
}

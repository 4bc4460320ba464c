/** The text of a part, up to a length that a page can show. */
import { Buffer } from 'node:buffer';
import { bodyText } from '#domain/formats/mime/body-text.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';

/** A long thread has a hundred kilobytes; the markup of a newsletter one megabyte. */
const TEXT_OCTETS_MAX = 4 * 1024 * 1024;

export function textOf(octets: Octets, entity: MimeEntity): { text: string; isCut: boolean } {
  const pieces: Uint8Array[] = [];
  let sizeBytes = 0;
  let isCut = false;
  for (const piece of decodedBody(octets, entity)) {
    const room = TEXT_OCTETS_MAX - sizeBytes;
    isCut = piece.length > room;
    const kept = Uint8Array.from(isCut ? piece.subarray(0, room) : piece); // A piece is only lent.
    pieces.push(kept);
    sizeBytes += kept.length;
    if (isCut) break;
  }
  const charset = entity.contentType.parameters.get('charset') ?? '';
  return { text: bodyText(Buffer.concat(pieces), charset, entity.contentType.value === 'text/html'), isCut };
}

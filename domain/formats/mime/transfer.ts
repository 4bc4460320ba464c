/**
 * The body of an entity as its content: the transfer encoding undone (RFC 2045 §6).
 */

import { decodeBase64 } from './base64.ts';
import type { Octets } from './octets.ts';
import { decodeQuotedPrintable } from './quoted-printable.ts';
import type { MimeEntity } from './tree.ts';
import { decodeUuencode, isOneUuencodedFile, isUuencode } from './uuencode.ts';

/** A stream; may be asked for again. An unknown encoding gives the octets as they stand (RFC 2045 §6.4). */
export function decodedBody(octets: Octets, entity: MimeEntity): Iterable<Uint8Array> {
  return decoded(octets.chunks(entity.bodyStart, entity.end), octets, entity);
}

const FRONT_OCTETS = 256;

/** The same for who reads only its first octets: a small piece comes first, so that no large one is decoded in vain. */
export function decodedFront(octets: Octets, entity: MimeEntity): Iterable<Uint8Array> {
  function* body(): Generator<Uint8Array> {
    const front = Math.min(entity.bodyStart + FRONT_OCTETS, entity.end);
    yield* octets.chunks(entity.bodyStart, front);
    yield* octets.chunks(front, entity.end);
  }
  return decoded(body(), octets, entity);
}

function decoded(body: Iterable<Uint8Array>, octets: Octets, entity: MimeEntity): Iterable<Uint8Array> {
  if (isUuencode(entity.encoding) && isOneUuencodedFile(octets.chunks(entity.bodyStart, entity.end)))
    return decodeUuencode(body);
  if (entity.encoding === 'base64') return decodeBase64(body);
  return entity.encoding === 'quoted-printable' ? decodeQuotedPrintable(body) : body;
}

/**
 * The decoded body of an encrypted part that is opened for several of our people, each with their own keys. It grows with their
 * number, so decoding it for each would cost the square. Ciphertext only: nothing that came out of a key is kept.
 */
import { gather } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import type { OpeningMail } from './layer.ts';

/** As it stands in the mail. In a larger one the entries of a thousand recipients are a fifth at most. */
const KEPT_BYTES_MAX = 4 * 1024 * 1024;

/** Null: it was asked for once. */
const bodies = new WeakMap<MimeEntity, Uint8Array | null>();

/** The same array each time, which nobody may change. Null for the first who asks, as most mails have no second, and when it is large. */
export function keptBody({ octets, entity }: OpeningMail): Uint8Array | null {
  if (entity.end - entity.bodyStart > KEPT_BYTES_MAX) return null;
  const body = bodies.has(entity) ? (bodies.get(entity) ?? gather(decodedBody(octets, entity))) : null;
  bodies.set(entity, body);
  return body;
}

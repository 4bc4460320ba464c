/**
 * The form of a message that the rules evaluate and that is sent. MIME repair must precede the rules, or it could
 * reveal an attachment that they never saw.
 */

import { parseWithKnownBody } from '#domain/formats/mime/known-body.ts';
import { joinOctets, type Octets, sliceOctets, toOctets } from '#domain/formats/mime/octets.ts';
import { repairMessage, terminateHeader } from '#domain/formats/mime/repair.ts';
import { concatChunks } from '#domain/formats/mime/text.ts';
import { type MimeEntity, parseMime } from '#domain/formats/mime/tree.ts';
import { applyEdits, type HeaderEdit } from '#domain/mail/headers/rewrite.ts';
import type { Conversions } from '#domain/mail/status/conversions.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import { createSealedScratch } from '#node/storage/spool/sealed-scratch.ts';

export interface MailContent extends Conversions {
  readonly octets: Octets;
  readonly entity: MimeEntity;
}

/**
 * Parses a decrypted or unwrapped entity. Returns null if it exceeds the MIME limits. If it has the body of an entity
 * that is already parsed, `sameBody` saves reading that again.
 */
export function parseContent(octets: Octets, sameBody?: MimeEntity): MailContent | null {
  const parsed = sameBody ? parseWithKnownBody(octets, sameBody) : parseMime(octets);
  return parsed.kind === 'continue' ? { octets, entity: parsed.value } : null;
}

/** One repair can expose another, for example in a multipart whose boundary is now known. */
const REPAIRS_MAX = 4;

/**
 * Repairs malformed MIME from internal senders, so that the recipient sees all of it. In other messages, only a missing
 * end of header is repaired.
 */
export function repairMime<M extends MailContent>(message: M, isInternal: boolean): M {
  let current = message;
  for (let pass = 0; pass < REPAIRS_MAX; pass += 1) {
    const { octets, entity } = current;
    const repaired = isInternal
      ? repairMessage(octets, entity, newBoundary)
      : terminateHeader(octets, entity);
    const result = repaired && parseContent(repaired);
    if (!result) return current;
    current = { ...current, ...result };
  }
  return current;
}

/** Writes `chunks` to encrypted scratch space and parses the result. Returns null if it exceeds the MIME limits. */
export function parseContentChunks(chunks: Iterable<Uint8Array>, scratchFolder: string): MailContent | null {
  const scratch = createSealedScratch(scratchFolder);
  for (const chunk of chunks) scratch.write(chunk);
  return parseContent(scratch.octets());
}

/** Replaces the content of a message with an edited form of it. Throws if that could not be parsed. */
export function withContent<M extends MailContent>(message: M, edited: MailContent | null): M {
  if (!edited) throw new Error('the message cannot be parsed after editing');
  return { ...message, ...edited };
}

/** Applies header edits. Returns the same object if there are none. */
export function withEdits<M extends MailContent>(message: M, edits: readonly HeaderEdit[]): M {
  if (edits.length === 0) return message;
  const { octets, entity } = message;
  const header = concatChunks(applyEdits(sliceOctets(octets, 0, entity.header.end), entity.header, edits));
  const rest = sliceOctets(octets, entity.header.end, octets.sizeBytes);
  return withContent(message, parseContent(joinOctets([toOctets(header), rest]), entity));
}

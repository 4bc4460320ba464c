/**
 * A mail in the form in which it is judged by the rules and leaves: were it mended only after the rules, an attachment that
 * they could not see would go out as they never decided.
 */

import type { Octets } from '#domain/formats/mime/octets.ts';
import { repairMail, withHeaderEnded } from '#domain/formats/mime/repair.ts';
import { type MimeEntity, parseMime } from '#domain/formats/mime/tree.ts';
import type { Conversions } from '#domain/mail/conversions.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import { sealedScratch } from '#node/storage/spool/sealed-scratch.ts';

export interface MailContent extends Conversions {
  readonly octets: Octets;
  readonly entity: MimeEntity;
}

/** A decrypted or unwrapped entity; null when its structure is beyond the limits. */
export function entityOf(octets: Octets): MailContent | null {
  const parsed = parseMime(octets);
  return parsed.kind === 'continue' ? { octets, entity: parsed.mail } : null;
}

/** A mended part may show more to mend: a multipart whose boundary is known now. */
const REPAIRS_MAX = 4;

/** What a program of ours wrote wrongly is mended, so that the partner sees all of it; of other mail only the header's end. */
export function wellFormed<M extends MailContent>(mail: M, isOurs: boolean): M {
  let current = mail;
  for (let pass = 0; pass < REPAIRS_MAX; pass += 1) {
    const { octets, entity } = current;
    const repaired = isOurs ? repairMail(octets, entity, newBoundary) : withHeaderEnded(octets, entity);
    const result = repaired && entityOf(repaired);
    if (!result) return current;
    current = { ...current, ...result };
  }
  return current;
}

/** Writes `pieces` to encrypted scratch space and parses the result. Returns null if it exceeds the MIME limits. */
export function entityOfPieces(pieces: Iterable<Uint8Array>, scratchFolder: string): MailContent | null {
  const scratch = sealedScratch(scratchFolder);
  for (const piece of pieces) scratch.write(piece);
  return entityOf(scratch.octets());
}

/** Replaces the content of a message with an edited form of it. Throws if that could not be parsed. */
export function withContent<M extends MailContent>(mail: M, edited: MailContent | null): M {
  if (!edited) throw new Error('the message cannot be parsed after editing');
  return { ...mail, ...edited };
}

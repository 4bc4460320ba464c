/** The structure of a letter: what to show of it, and which files it has. */
import { lookup } from 'mrmime';
import type { Octets } from '#domain/formats/mime/octets.ts';
import { type MimeEntity, parseMime } from '#domain/formats/mime/tree.ts';
import { isUnpackedBefore, unpackMail } from '#domain/formats/tnef/unpack-mail.ts';
import { type MailContent, mailContent } from '#domain/partners/pdf/mail-content.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';

export interface ReadLetter {
  readonly octets: Octets;
  readonly entity: MimeEntity;
  readonly content: MailContent;
}

/** Null: it is beyond all limits, and can only be saved as it is. */
export function readLetter(octets: Octets): ReadLetter | null {
  const read = treeOf(octets);
  if (!read) return null;
  const mediaTypeOf = (name: string): string => lookup(name) ?? '';
  // Whoever reads here checks no signature.
  const unpacked = isUnpackedBefore(read)
    ? null
    : unpackMail(octets, read, { newBoundary, mediaTypeOf, insideSignatures: true });
  const inner = unpacked?.octets ? treeOf(unpacked.octets) : null;
  return inner && unpacked?.octets
    ? { octets: unpacked.octets, entity: inner, content: mailContent(inner) }
    : { octets, entity: read, content: mailContent(read) };
}

function treeOf(octets: Octets): MimeEntity | null {
  const parsed = parseMime(octets);
  return parsed.kind === 'failed' ? null : parsed.mail;
}

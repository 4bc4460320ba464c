/**
 * A mail for a next hop that does not take its content as it stands: 8-bit and binary parts become quoted-printable or
 * base64 (RFC 6152 §3, RFC 3030 §3).
 *
 * What a signature or ciphertext covers is left alone, since it would not fit any more; `findings` tell whether the result can
 * go all the same. Nothing is held in memory: each call of `pieces` streams anew.
 */
import { Buffer } from 'node:buffer';
import { prepareForSigning } from './canonical.ts';
import { type Findings, inspect } from './findings.ts';
import { structuredField } from './header.ts';
import type { Octets } from './octets.ts';
import { contentFields, entityPieces, isContentField } from './split-header.ts';
import { normaliseField } from './tidy-field.ts';
import { type MimeEntity, parseMime } from './tree.ts';

export interface SevenBitForm {
  readonly findings: Findings;
  pieces(): Iterable<Uint8Array>;
}

/** Null: the structure is beyond the limits. */
export function sevenBitForm(octets: Octets): SevenBitForm | null {
  const parsed = parseMime(octets);
  if (parsed.kind === 'failed') return null;
  const entity = parsed.mail;
  const { encoding, charset, body } = prepareForSigning(octets, entity, 'smime');
  const header = octets.slice(entity.start, entity.headerEnd);
  const isKept = encoding === null && charset === null && header.every((octet) => octet < 0x80);
  const fields = isKept ? header : encodedHeader(entity, encoding, charset);
  const pieces = (): Iterable<Uint8Array> => entityPieces(fields, body());
  return { findings: inspect(pieces()), pieces };
}

function encodedHeader(entity: MimeEntity, encoding: string | null, charset: string | null): Uint8Array {
  const others = entity.header.fields.filter((field) => !isContentField(field));
  const hasVersion = others.some(({ key }) => key === 'mime-version');
  return Buffer.concat([
    ...others.map((field) => normaliseField(field)),
    ...(hasVersion ? [] : [structuredField('MIME-Version', '1.0')]),
    contentFields(entity, encoding, charset),
  ]);
}

/**
 * Downgrades a message for a next hop that cannot accept it as it is: 8-bit and binary parts become quoted-printable or
 * base64 (RFC 6152 §3, RFC 3030 §3).
 *
 * Signed or encrypted content is left alone, because converting it would invalidate it; `findings` shows whether the
 * result can still be sent. Nothing is buffered: each call of `chunks` streams the content again.
 */
import { Buffer } from 'node:buffer';
import { prepareForSigning } from './canonical.ts';
import { inspectForTransport, type TransportFindings } from './findings.ts';
import { structuredField } from './header.ts';
import { normaliseField } from './normalise-field.ts';
import type { Octets } from './octets.ts';
import { contentFields, entityChunks, isContentField } from './split-header.ts';
import { type MimeEntity, parseMime } from './tree.ts';

export interface SevenBitForm {
  readonly findings: TransportFindings;
  chunks(): Iterable<Uint8Array>;
}

/** Returns null if the MIME structure exceeds the parser's limits. */
export function toSevenBitForm(octets: Octets): SevenBitForm | null {
  const parsed = parseMime(octets);
  if (parsed.kind === 'failed') return null;
  const entity = parsed.value;
  const { encoding, charset, body } = prepareForSigning(octets, entity, 'smime');
  const header = octets.slice(entity.start, entity.headerEnd);
  const isHeaderUnchanged = encoding === null && charset === null && header.every((octet) => octet < 0x80);
  const fields = isHeaderUnchanged ? header : encodeHeader(entity, encoding, charset);
  const chunks = (): Iterable<Uint8Array> => entityChunks(fields, body());
  return { findings: inspectForTransport(chunks()), chunks };
}

function encodeHeader(entity: MimeEntity, encoding: string | null, charset: string | null): Uint8Array {
  const otherFields = entity.header.fields.filter((field) => !isContentField(field));
  const hasVersion = otherFields.some(({ key }) => key === 'mime-version');
  return Buffer.concat([
    ...otherFields.map((field) => normaliseField(field)),
    ...(hasVersion ? [] : [structuredField('MIME-Version', '1.0')]),
    contentFields(entity, encoding, charset),
  ]);
}

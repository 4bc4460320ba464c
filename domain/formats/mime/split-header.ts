/** Splits a header in two: the fields that describe the content move with it into a protected part, and the rest stay outside. */
import { Buffer } from 'node:buffer';
import { type HeaderField, structuredField } from './header.ts';
import { normaliseField, terminatedField } from './normalise-field.ts';
import { formatParameterised } from './parameters.ts';
import { asciiBytes } from './text.ts';
import type { MimeEntity } from './tree.ts';

/** RFC 2045 §9: all fields that describe content begin with `Content-`. */
export const isContentField = (field: HeaderField): boolean => field.key.startsWith('content-');

/**
 * The Content fields. A non-null `encoding` replaces the Content-Transfer-Encoding, and a non-null `charset` is set on
 * the Content-Type. Signed content must be 7-bit with short lines, so fields that are not are rewritten.
 */
export function contentFields(
  entity: MimeEntity,
  encoding: string | null,
  charset: string | null = null,
): Uint8Array {
  const lines: Uint8Array[] = [];
  const { contentType } = entity;
  for (const field of entity.header.fields) {
    if (!isContentField(field)) continue;
    if (charset !== null && field.key === 'content-type') continue;
    if (encoding === null || field.key !== 'content-transfer-encoding') lines.push(normaliseField(field));
  }
  if (charset !== null) {
    const parameters = new Map([...contentType.parameters, ['charset', charset] as const]);
    const value = formatParameterised(contentType.value, parameters);
    lines.unshift(structuredField('Content-Type', value));
  }
  if (encoding !== null) lines.push(structuredField('Content-Transfer-Encoding', encoding));
  return Buffer.concat(lines);
}

/** All other fields, unchanged and in order. MIME-Version is added if it is missing (RFC 2045 §4). */
export function messageFields(entity: MimeEntity): Uint8Array {
  const lines: Uint8Array[] = [];
  let hasVersion = false;
  for (const field of entity.header.fields) {
    if (isContentField(field)) continue;
    hasVersion ||= field.key === 'mime-version';
    lines.push(terminatedField(field));
  }
  if (!hasVersion) lines.push(structuredField('MIME-Version', '1.0'));
  return Buffer.concat(lines);
}

/** Builds an entity from its CRLF-terminated fields and its body. */
export function* entityChunks(fields: Uint8Array, body: Iterable<Uint8Array>): Generator<Uint8Array> {
  yield fields;
  yield asciiBytes('\r\n');
  yield* body;
}

/** Wraps bare text or a bare file in a MIME entity. */

import { lookup } from 'mrmime';
import { encodeBase64 } from '#domain/formats/mime/base64.ts';
import { structuredField } from '#domain/formats/mime/header.ts';
import { lineEndsToCrlf } from '#domain/formats/mime/line-ends.ts';
import { formatParameter, formatParameterised } from '#domain/formats/mime/parameters.ts';
import { encodeQuotedPrintable } from '#domain/formats/mime/quoted-printable.ts';
import { entityChunks } from '#domain/formats/mime/split-header.ts';

const OFFICE_TYPES = new Map([
  ['docx', 'application/vnd.openxmlformats-officedocument.wordprocessingml.document'],
  ['xlsx', 'application/vnd.openxmlformats-officedocument.spreadsheetml.sheet'],
  ['pptx', 'application/vnd.openxmlformats-officedocument.presentationml.presentation'],
]);

export const hasExtension = (name: string): boolean => /.\.(?:[a-z][a-z\d]{0,4}|7z)$/i.test(name);

/** Builds a 7-bit plain text entity with CRLF line endings. */
export function textEntity(charset: string, text: Iterable<Uint8Array>): Iterable<Uint8Array> {
  const fields = Buffer.concat([
    structuredField('Content-Type', `text/plain; ${formatParameter('charset', charset)}`),
    structuredField('Content-Transfer-Encoding', 'quoted-printable'),
  ]);
  return entityChunks(fields, encodeQuotedPrintable(lineEndsToCrlf(text)));
}

/** The media type for the extension, but never a type that a mail client shows as part of the message. */
function safeMediaType(name: string): string {
  const type = lookup(name) ?? OFFICE_TYPES.get(name.slice(name.lastIndexOf('.') + 1).toLowerCase()) ?? '';
  const isInert =
    /^(?:application\/(?:pdf|zip|gzip|msword|vnd\.openxml.*)|image\/(?:png|jpeg|gif|tiff))$/.test(type);
  return isInert && hasExtension(name) ? type : 'application/octet-stream';
}

/** Builds an attachment, which is never displayed inline with other text. */
export function fileEntity(
  name: string,
  content: Iterable<Uint8Array>,
  mediaType = safeMediaType(name),
): Iterable<Uint8Array> {
  const disposition = formatParameterised('attachment', [['filename', name || 'content.bin']]);
  const fields = Buffer.concat([
    structuredField('Content-Type', mediaType),
    structuredField('Content-Disposition', disposition),
    structuredField('Content-Transfer-Encoding', 'base64'),
  ]);
  return entityChunks(fields, encodeBase64(content));
}

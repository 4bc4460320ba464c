/** Decodes the content transfer encoding of an entity's body (RFC 2045 §6). */

import { Buffer } from 'node:buffer';
import { decodeBase64 } from './base64.ts';
import { fieldsNamed } from './header.ts';
import type { Octets } from './octets.ts';
import { parseParameterised } from './parameters.ts';
import { decodeQuotedPrintable } from './quoted-printable.ts';
import { readBodyLines, readLineBatches, splitLineBatch } from './text.ts';
import type { MimeEntity } from './tree.ts';

const UUENCODED_LINE = /^[ -`]{1,86}$/;

/** Streams the decoded body; can be called repeatedly. An unknown encoding yields the raw octets (RFC 2045 §6.4). */
export function decodedBody(octets: Octets, entity: MimeEntity): Iterable<Uint8Array> {
  return decodeChunks(octets.chunks(entity.bodyStart, entity.end), octets, entity);
}

const PREFIX_OCTETS = 256;

/** Like `decodedBody`, for callers that read only the start. The first chunk is small, to avoid decoding a large one needlessly. */
export function decodedPrefix(octets: Octets, entity: MimeEntity): Iterable<Uint8Array> {
  function* body(): Generator<Uint8Array> {
    const prefixEnd = Math.min(entity.bodyStart + PREFIX_OCTETS, entity.end);
    yield* octets.chunks(entity.bodyStart, prefixEnd);
    yield* octets.chunks(prefixEnd, entity.end);
  }
  return decodeChunks(body(), octets, entity);
}

function decodeChunks(body: Iterable<Uint8Array>, octets: Octets, entity: MimeEntity): Iterable<Uint8Array> {
  if (isUuencode(entity.encoding) && isSingleUuencodedFile(octets.chunks(entity.bodyStart, entity.end)))
    return decodeUuencode(body);
  if (entity.encoding === 'base64') return decodeBase64(body);
  return entity.encoding === 'quoted-printable' ? decodeQuotedPrintable(body) : body;
}

/** Labels, valid or not, that programs use for an unencoded body. Some write its charset or type. */
const NOT_ENCODED =
  /^(?:|\d{1,2}[-_ ]?bits?|binary|none|plain|text(?:\/.*)?|utf-?8|(?:us-)?ascii|iso-?8859.*|windows-.*)$/;

/** Whether the header names an encoding that `decodedBody` does not apply, although some mail client may. */
export const hasUnknownEncoding = ({ header, encoding }: MimeEntity): boolean =>
  fieldsNamed(header, 'content-transfer-encoding')
    .map(({ value }) => parseParameterised(value).value.replaceAll('"', ''))
    .some((name) => name !== encoding && !NOT_ENCODED.test(name));

/** Uuencode as a content transfer encoding. No RFC defines it, but old mailers write it and mail clients decode it. */
export const isUuencode = (encoding: string): boolean => /^(?:x-)?uue(?:ncode)?$/.test(encoding);

/** True if the body is one encoded file and nothing else, so that decoding drops no text. */
function isSingleUuencodedFile(body: Iterable<Uint8Array>): boolean {
  let state: 'before' | 'data' | 'after' = 'before';
  for (const line of readBodyLines(body)) {
    if (line.trim() === '') continue;
    if (state === 'before' && /^begin +[0-7]{3,4} /.test(line)) state = 'data';
    else if (state === 'data' && line.trimEnd() === 'end') state = 'after';
    else if (state !== 'data' || !UUENCODED_LINE.test(line)) return false;
  }
  return state === 'after';
}

export function* decodeUuencode(body: Iterable<Uint8Array>): Generator<Uint8Array> {
  for (const batch of readLineBatches(body)) {
    const dataLines = splitLineBatch(batch).filter((line) => UUENCODED_LINE.test(line));
    const bytes = Buffer.concat(dataLines.map(decodeLine));
    if (bytes.length > 0) yield bytes;
  }
}

function decodeLine(line: string): Uint8Array {
  // A relay may have removed trailing spaces, which stand for zero.
  const sextet = (offset: number): number =>
    offset < line.length ? (line.charCodeAt(offset) - 0x20) & 0x3f : 0;
  return new Uint8Array(sextet(0)).map((_, i) => {
    const offset = 1 + i + Math.floor(i / 3);
    return ((sextet(offset) << 6) | sextet(offset + 1)) >> (4 - 2 * (i % 3));
  });
}

/**
 * Finds the files that can be sent separately from a message, and replaces them with a notice.
 *
 * Parts that belong to a signature, an HTML page or a meeting stay in place. All other octets are preserved.
 */
import { listAttachments } from '#domain/formats/mime/attachment.ts';
import { detachFiles } from '#domain/formats/mime/detach-files.ts';
import { structuredField } from '#domain/formats/mime/header.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';
import { encodeQuotedPrintable } from '#domain/formats/mime/quoted-printable.ts';
import { contentFields, entityChunks, messageFields } from '#domain/formats/mime/split-header.ts';
import { asciiBytes, concatChunks, utf8Bytes } from '#domain/formats/mime/text.ts';
import { type MimeEntity, parseMime } from '#domain/formats/mime/tree.ts';
import { type BodyNotice, withBodyNotice } from './status/body-notice.ts';

const CALENDAR = /^(?:text\/calendar|application\/ics)$/;
const UNPROTECTED_MULTIPART = /^multipart\/(?:mixed|alternative|related)$/;

/** In message order. */
export function findSeparableFiles(root: MimeEntity): MimeEntity[] {
  const attached = new Set(listAttachments(root).map(({ entity }) => entity));
  const collect = (entity: MimeEntity): MimeEntity[] => {
    const type = entity.contentType.value;
    if (attached.has(entity)) return CALENDAR.test(type) ? [] : [entity];
    if (!UNPROTECTED_MULTIPART.test(type)) return [];
    // The parts after the first are its inline images.
    return (type === 'multipart/related' ? entity.children.slice(0, 1) : entity.children).flatMap(collect);
  };
  return collect(root);
}

/** The decoded and encoded size of one base64 line (RFC 2045 §6.8). */
const BASE64_LINE_BYTES = { decoded: 57, encoded: 78 };

/** Estimates the decoded size to within a few octets, without decoding. */
export function estimateFileBytes(entity: MimeEntity): number {
  const encodedBytes = entity.end - entity.bodyStart;
  const isBase64 = entity.encoding === 'base64';
  return isBase64
    ? Math.round((encodedBytes * BASE64_LINE_BYTES.decoded) / BASE64_LINE_BYTES.encoded)
    : encodedBytes;
}

/** Returns the message in chunks. `files` must come from `findSeparableFiles`. */
export function replaceFilesWithLink(
  octets: Octets,
  root: MimeEntity,
  files: ReadonlySet<MimeEntity>,
  notice: BodyNotice,
  newBoundary: () => string,
): Iterable<Uint8Array> {
  const emptied = new Set<MimeEntity>(files);
  const markIfEmptied = (entity: MimeEntity): boolean => {
    if (files.has(entity)) return true;
    // Visit every child, so that each multipart that becomes empty is removed as a whole.
    const remaining = entity.children.filter((child) => !markIfEmptied(child));
    const isEmpty =
      UNPROTECTED_MULTIPART.test(entity.contentType.value) &&
      entity.children.length > 0 &&
      remaining.length === 0;
    if (isEmpty) emptied.add(entity);
    return isEmpty;
  };
  if (markIfEmptied(root)) return [messageFields(root), textPart(notice)];
  const rest = detachFiles(octets, root, emptied).octets;
  const parsed = parseMime(rest);
  if (parsed.kind !== 'continue') throw new Error('the message cannot be parsed after editing');
  return (
    withBodyNotice(rest, parsed.value, notice, 'top') ??
    prependNotice(rest, parsed.value, notice, newBoundary())
  );
}

const textPart = ({ text }: BodyNotice): Uint8Array =>
  concatChunks(
    entityChunks(
      concatChunks([
        structuredField('Content-Type', 'text/plain; charset=utf-8'),
        structuredField('Content-Transfer-Encoding', 'quoted-printable'),
      ]),
      encodeQuotedPrintable([utf8Bytes(`${text.replace(/\r?\n/g, '\r\n')}\r\n`)]),
    ),
  );

/** Adds the notice as a separate part, for a message without a readable text part. */
function* prependNotice(
  octets: Octets,
  root: MimeEntity,
  notice: BodyNotice,
  boundary: string,
): Generator<Uint8Array> {
  yield messageFields(root);
  yield structuredField('Content-Type', `multipart/mixed; boundary="${boundary}"`);
  yield asciiBytes(`\r\n--${boundary}\r\n`);
  yield textPart(notice);
  yield asciiBytes(`\r\n--${boundary}\r\n`);
  yield contentFields(root, null);
  yield asciiBytes('\r\n');
  yield* octets.chunks(root.bodyStart, root.end);
  yield asciiBytes(`\r\n--${boundary}--\r\n`);
}

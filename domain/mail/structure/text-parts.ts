/** Finds and replaces the text parts that a reader sees in a message. Everything else is preserved byte for byte. */
import { Buffer } from 'node:buffer';
import { getDisposition, getFileName } from '#domain/formats/mime/attachment.ts';
import { decodeBodyText } from '#domain/formats/mime/body-text.ts';
import { decodeCharset } from '#domain/formats/mime/charset.ts';
import { joinOctets, type Octets, sliceOctets, toOctets } from '#domain/formats/mime/octets.ts';
import { encodeQuotedPrintable } from '#domain/formats/mime/quoted-printable.ts';
import { contentFields, entityChunks, messageFields } from '#domain/formats/mime/split-header.ts';
import { concatChunks, utf8Bytes } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { type MimeEntity, walkEntities } from '#domain/formats/mime/tree.ts';
import { detectProtection } from './protection-kind.ts';

/** A text is held in memory while it is edited. A years-long thread has about 1 MiB. */
export const TEXT_BYTES_MAX = 4 * 1024 * 1024;

export const isHtml = ({ contentType }: MimeEntity): boolean => contentType.value === 'text/html';

const isText = (part: MimeEntity): boolean =>
  (part.contentType.value === 'text/plain' || isHtml(part)) && getDisposition(part) !== 'attachment';

/** A file, even if clients show it inline. */
const isNamedText = (part: MimeEntity): boolean => isText(part) && getFileName(part) !== '';

/** All text parts that are shown inline, including those of attached messages. */
export const findInlineTexts = (root: MimeEntity): MimeEntity[] =>
  [...walkEntities(root)].filter((part) => part.children.length === 0 && isText(part));

/** Each alternative of the message's opening text. Empty if it is signed or encrypted for the reader's mail client. */
export function findOpeningTexts(octets: Octets, entity: MimeEntity): MimeEntity[] {
  const type = entity.contentType.value;
  if (detectProtection(octets, entity) !== null) return [];
  if (entity.children.length === 0) return isText(entity) && !isNamedText(entity) ? [entity] : [];
  if (type === 'multipart/alternative')
    return entity.children.flatMap((child) => findOpeningTexts(octets, child));
  const first = entity.children.find((child) => !isNamedText(child));
  return first && type.startsWith('multipart/') ? findOpeningTexts(octets, first) : [];
}

/** Null if the part is too large or its charset is unknown. */
export function decodeTextPart(octets: Octets, part: MimeEntity): string | null {
  if (part.end - part.bodyStart > TEXT_BYTES_MAX) return null;
  const charset = part.contentType.parameters.get('charset');
  const bytes = concatChunks(decodedBody(octets, part));
  const isDeclared = charset !== undefined && charset.toLowerCase() !== 'us-ascii';
  return isDeclared ? decodeCharset(charset, bytes) : decodeBodyText(bytes, '', isHtml(part));
}

/** An entity and its replacement, which does not include the enclosing message's fields. */
export type Replacement = readonly [entity: MimeEntity, pieces: Iterable<Uint8Array>];

export function replaceText(part: MimeEntity, text: string): Replacement {
  const body = encodeQuotedPrintable([utf8Bytes(text.replace(/\r?\n|\r/g, '\r\n'))]);
  return [part, entityChunks(contentFields(part, 'quoted-printable', 'utf-8'), body)];
}

/** Replaces a multipart/signed with its unchanged first part, dropping the signature. */
export const replaceWithContent = (octets: Octets, signed: MimeEntity, content: MimeEntity): Replacement => [
  signed,
  entityChunks(contentFields(content, null), octets.chunks(content.bodyStart, content.end)),
];

/** The replaced entities must not be nested. */
export function* streamWithReplacements(
  octets: Octets,
  root: MimeEntity,
  replacements: readonly Replacement[],
): Generator<Uint8Array> {
  let offset = root.start;
  for (const [entity, chunks] of replacements.toSorted(([a], [b]) => a.start - b.start)) {
    yield* octets.chunks(offset, entity.start);
    if (entity === root) yield Buffer.from(messageFields(root));
    yield* chunks;
    offset = entity.end;
  }
  yield* octets.chunks(offset, octets.sizeBytes);
}

/** Like `streamWithReplacements`, with random access. Only the replacements are held in memory. */
export function octetsWithReplacements(
  octets: Octets,
  root: MimeEntity,
  replacements: readonly Replacement[],
): Octets {
  const segments: Octets[] = [];
  let offset = root.start;
  for (const [entity, chunks] of replacements.toSorted(([a], [b]) => a.start - b.start)) {
    segments.push(sliceOctets(octets, offset, entity.start));
    if (entity === root) segments.push(toOctets(messageFields(root)));
    segments.push(toOctets(concatChunks(chunks)));
    offset = entity.end;
  }
  return joinOctets([...segments, sliceOctets(octets, offset, octets.sizeBytes)]);
}

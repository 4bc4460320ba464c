/**
 * The files of a mail that can travel apart from it, and the mail with a word about them in their place.
 *
 * What belongs to a signature, a page of text or a meeting stays where it is; all other octets stay as they are.
 */
import { attachmentsOf } from '#domain/formats/mime/attachment.ts';
import { structuredField } from '#domain/formats/mime/header.ts';
import { withoutFiles } from '#domain/formats/mime/loose-files.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';
import { encodeQuotedPrintable } from '#domain/formats/mime/quoted-printable.ts';
import { contentFields, entityPieces, messageFields } from '#domain/formats/mime/split-header.ts';
import { asciiBytes, gather, utf8Bytes } from '#domain/formats/mime/text.ts';
import { type MimeEntity, parseMime } from '#domain/formats/mime/tree.ts';
import { type BodyNotice, withBodyNotice } from './body-notice.ts';

const CALENDAR = /^(?:text\/calendar|application\/ics)$/;
const OPEN = /^multipart\/(?:mixed|alternative|related)$/;

/** In the order of the mail. */
export function separateFiles(root: MimeEntity): MimeEntity[] {
  const attached = new Set(attachmentsOf(root).map(({ entity }) => entity));
  const collect = (entity: MimeEntity): MimeEntity[] => {
    const { value: type } = entity.contentType;
    if (attached.has(entity)) return CALENDAR.test(type) ? [] : [entity];
    if (!OPEN.test(type)) return [];
    // Behind the page stand its pictures.
    return (type === 'multipart/related' ? entity.children.slice(0, 1) : entity.children).flatMap(collect);
  };
  return collect(root);
}

/** Octets of a file that a line of base64 holds, and those of the line (RFC 2045 §6.8). */
const LINE = { file: 57, mail: 78 };

/** Of the files themselves, within some octets: nothing is decoded for it. */
export function fileBytes(entity: MimeEntity): number {
  const written = entity.end - entity.bodyStart;
  const isBase64 = entity.encoding === 'base64';
  return isBase64 ? Math.round((written * LINE.file) / LINE.mail) : written;
}

/** In pieces. `files`: of `separateFiles`. */
export function replaceFilesWithLink(
  octets: Octets,
  root: MimeEntity,
  files: ReadonlySet<MimeEntity>,
  word: BodyNotice,
  newBoundary: () => string,
): Iterable<Uint8Array> {
  const emptied = new Set<MimeEntity>(files);
  const isEmptied = (entity: MimeEntity): boolean => {
    if (files.has(entity)) return true;
    // Each child is looked at: what is emptied is taken out as a whole.
    const left = entity.children.filter((child) => !isEmptied(child));
    const isAll = OPEN.test(entity.contentType.value) && entity.children.length > 0 && left.length === 0;
    if (isAll) emptied.add(entity);
    return isAll;
  };
  if (isEmptied(root)) return [messageFields(root), textPart(word)];
  const rest = withoutFiles(octets, root, emptied).octets;
  const parsed = parseMime(rest);
  if (parsed.kind !== 'continue') throw new Error('the message cannot be parsed after editing');
  return (
    withBodyNotice(rest, parsed.mail, word, 'top') ?? prependNotice(rest, parsed.mail, word, newBoundary())
  );
}

const textPart = ({ text }: BodyNotice): Uint8Array =>
  gather(
    entityPieces(
      gather([
        structuredField('Content-Type', 'text/plain; charset=utf-8'),
        structuredField('Content-Transfer-Encoding', 'quoted-printable'),
      ]),
      encodeQuotedPrintable([utf8Bytes(`${text.replace(/\r?\n/g, '\r\n')}\r\n`)]),
    ),
  );

/** Where there is no text that it could stand in, or none that can be read. */
function* prependNotice(
  octets: Octets,
  root: MimeEntity,
  word: BodyNotice,
  boundary: string,
): Generator<Uint8Array> {
  yield messageFields(root);
  yield structuredField('Content-Type', `multipart/mixed; boundary="${boundary}"`);
  yield asciiBytes(`\r\n--${boundary}\r\n`);
  yield textPart(word);
  yield asciiBytes(`\r\n--${boundary}\r\n`);
  yield contentFields(root, null);
  yield asciiBytes('\r\n');
  yield* octets.chunks(root.bodyStart, root.end);
  yield asciiBytes(`\r\n--${boundary}--\r\n`);
}

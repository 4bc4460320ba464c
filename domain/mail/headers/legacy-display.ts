/**
 * The Legacy Display Element of RFC 9788: a copy of the hidden subject at the top of the text, for clients that decrypt a message
 * but do not read its protected header. It is added before encryption (§5.2.2 to §5.2.5) and removed after decryption (§4.5.3).
 *
 * Texts are edited as bytes, so a wrong charset label damages nothing, and removing the element restores the author's text.
 */
import { Buffer, isUtf8 } from 'node:buffer';
import { findBodyRange } from '#domain/formats/html/html-body.ts';
import { parseHtmlAttributes } from '#domain/formats/html/html-tokens.ts';
import { encodeBase64 } from '#domain/formats/mime/base64.ts';
import { isUserFacing } from '#domain/formats/mime/field-classes.ts';
import { inspectForTransport } from '#domain/formats/mime/findings.ts';
import { structuredField } from '#domain/formats/mime/header.ts';
import { joinOctets, type Octets, sliceOctets, toOctets } from '#domain/formats/mime/octets.ts';
import { formatParameterised } from '#domain/formats/mime/parameters.ts';
import { encodeQuotedPrintable } from '#domain/formats/mime/quoted-printable.ts';
import { contentFields, entityChunks, messageFields } from '#domain/formats/mime/split-header.ts';
import { decodeSubject } from '#domain/formats/mime/subject.ts';
import { asciiBytes, concatChunks, isAscii, latin1Text, utf8Bytes } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { type MimeEntity, walkEntities } from '#domain/formats/mime/tree.ts';
import { escapeHtmlAsAscii } from '#domain/kernel/text/escape-html.ts';
import { detectProtection } from '../structure/protection-kind.ts';
import {
  decodeTextPart,
  findOpeningTexts,
  isHtml,
  octetsWithReplacements,
  type Replacement,
  TEXT_BYTES_MAX,
} from '../structure/text-parts.ts';

const PARAMETER = 'hp-legacy-display';
const HTML_CLASS = 'header-protection-legacy-display';
const UTF8_BOM = '\xef\xbb\xbf';
/** The charsets of mail in which ASCII text has other bytes. */
const NON_ASCII_CHARSET = /utf[-_]?(?:7|16|32)|ucs|^unicode|^hz/i;
/** Empty, or only `[...]` after any reply prefixes: a client that never showed the subject replies with the placeholder. */
const PLACEHOLDER_SUBJECT = /^(?:\p{L}{1,6} ?: ?){0,20}(?:\[\.\.\.\])?$/u;

/** The decoded body of a text part. */
interface RawText {
  /** One character per byte. */
  readonly bytes: string;
  /** Empty if the part declares none. */
  readonly charset: string;
}

/** Returns null if there is no subject to show, or no place for it. `boundary` is for a message without an editable text. */
export function addLegacyDisplay(octets: Octets, root: MimeEntity, boundary: string): Octets | null {
  const subject = decodeSubject(root.header);
  if (PLACEHOLDER_SUBJECT.test(subject) && !subject.endsWith(':')) return null;
  const line = `Subject: ${subject}`;
  const parts = findOpeningTexts(octets, root);
  const replacements = parts.flatMap((part): Replacement[] => {
    const text = readText(octets, part, { needsUtf8: !isHtml(part) && !isAscii(line) });
    if (text === null) return [];
    const bytes = isHtml(part) ? insertIntoHtml(text.bytes, line) : insertIntoText(text.bytes, line);
    return [writeText(part, { ...text, bytes }, { hasElement: true })];
  });
  const isComplete = parts.length > 0 && replacements.length === parts.length;
  if (!isComplete && canWrap(octets, root)) return wrapWithElement(octets, root, line, boundary);
  return replacements.length > 0 ? octetsWithReplacements(octets, root, replacements) : null;
}

/** Returns null if there is none. Call it only for a decrypted message whose protected subject has been restored. */
export function removeLegacyDisplay(octets: Octets, root: MimeEntity): Octets | null {
  const replacements: Replacement[] = [];
  for (const part of findOpeningTexts(octets, root)) {
    if (part.contentType.parameters.get(PARAMETER) !== '1') continue;
    const text = readText(octets, part, { needsUtf8: false });
    if (text === null) continue;
    const bytes = isHtml(part) ? removeFromHtml(text.bytes) : removeFromText(text.bytes);
    const [first, content, ...others] = root.children;
    const isWrapper = root.contentType.value === 'multipart/mixed' && part === first && others.length === 0;
    if (bytes === '' && isWrapper && content) return unwrapContent(octets, root, content);
    replacements.push(writeText(part, { ...text, bytes }, { hasElement: false }));
  }
  return replacements.length > 0 ? octetsWithReplacements(octets, root, replacements) : null;
}

/** Converts the text to UTF-8 only if necessary. Returns null if it cannot be edited without loss. */
function readText(octets: Octets, part: MimeEntity, { needsUtf8 }: { needsUtf8: boolean }): RawText | null {
  if (part.end - part.bodyStart > TEXT_BYTES_MAX) return null;
  if (!/^(?:7bit|8bit|binary|quoted-printable|base64)$/.test(part.encoding)) return null;
  // Probably mislabelled plain text.
  if (
    part.encoding === 'base64' &&
    inspectForTransport(octets.chunks(part.bodyStart, part.end)).highOctets > 0
  )
    return null;
  const body = concatChunks(decodedBody(octets, part));
  const bytes = latin1Text(body);
  const charset = part.contentType.parameters.get('charset') ?? '';
  const isUndeclared = /^(?:us-ascii)?$/i.test(charset) && !isAscii(bytes);
  const isUsable = needsUtf8 ? /^utf-?8$/i.test(charset) && isUtf8(body) : !NON_ASCII_CHARSET.test(charset);
  if (isUsable && !isUndeclared) return { bytes, charset };
  const text = decodeTextPart(octets, part);
  if (text === null || text.includes('\ufffd')) return null;
  return { bytes: latin1Text(utf8Bytes(text)), charset: 'utf-8' };
}

function writeText(
  part: MimeEntity,
  { bytes, charset }: RawText,
  { hasElement }: { hasElement: boolean },
): Replacement {
  const parameters = new Map(part.contentType.parameters);
  if (charset !== '') parameters.set('charset', charset);
  if (hasElement) parameters.set(PARAMETER, '1');
  else parameters.delete(PARAMETER);
  const others = part.header.fields.filter(({ key }) => key !== 'content-type');
  const isBase64 = part.encoding === 'base64';
  const fields = Buffer.concat([
    structuredField('Content-Type', formatParameterised(part.contentType.value, parameters)),
    contentFields(
      { ...part, header: { ...part.header, fields: others } },
      isBase64 ? 'base64' : 'quoted-printable',
    ),
  ]);
  const body = isBase64
    ? encodeBase64([Buffer.from(bytes, 'latin1')])
    : encodeQuotedPrintable([Buffer.from(bytes.replace(/\r?\n|\r/g, '\r\n'), 'latin1')]);
  return [part, entityChunks(fields, body)];
}

const bomLength = (bytes: string): number => (bytes.startsWith(UTF8_BOM) ? UTF8_BOM.length : 0);

function insertIntoText(bytes: string, line: string): string {
  const offset = bomLength(bytes);
  return `${bytes.slice(0, offset)}${latin1Text(utf8Bytes(line))}\r\n\r\n${bytes.slice(offset)}`;
}

function insertIntoHtml(bytes: string, line: string): string {
  const text = escapeHtmlAsAscii(line);
  const element = `<div class="${HTML_CLASS}"><pre style="white-space:pre-wrap">${text}</pre></div>`;
  const offset = bomLength(bytes) + findBodyRange(bytes.slice(bomLength(bytes))).start;
  return `${bytes.slice(0, offset)}${element}${bytes.slice(offset)}`;
}

/** Removes the first paragraph only if it consists of header fields, so that a mislabelled part loses none of the author's text. */
function removeFromText(bytes: string): string {
  const start = bomLength(bytes);
  const blankLine = /\r?\n\r?\n/.exec(bytes);
  if (!blankLine) return bytes;
  const fields = bytes.slice(start, blankLine.index).split(/\n(?![ \t])/);
  const isElement = fields.every((field) => isUserFacing(/^([\w-]+):/.exec(field)?.[1]?.toLowerCase() ?? ''));
  return isElement ? bytes.slice(0, start) + bytes.slice(blankLine.index + blankLine[0].length) : bytes;
}

/** An element that is never closed stays, because it would take the rest of the text with it. */
function removeFromHtml(bytes: string): string {
  let start = 0;
  let depth = 0;
  for (const { 0: tag, index } of bytes.matchAll(/<\/?div(?:\s[^<>]*)?>/gi)) {
    if (depth === 0 && !hasElementClass(tag)) continue;
    if (depth === 0) start = index;
    depth += tag.startsWith('</') ? -1 : 1;
    if (depth === 0) return bytes.slice(0, start) + bytes.slice(index + tag.length);
  }
  return bytes;
}

const hasElementClass = (tag: string): boolean =>
  !tag.startsWith('</') &&
  (parseHtmlAttributes(tag.slice('<div'.length, -1)).get('class') ?? '').split(/\s+/).includes(HTML_CLASS);

/** Clients recognise an invitation, a report or the author's own protection only at the top level. */
const canWrap = (octets: Octets, root: MimeEntity): boolean =>
  detectProtection(octets, root) === null &&
  root.contentType.value !== 'multipart/report' &&
  ![...walkEntities(root)].some(({ contentType }) => contentType.value === 'text/calendar');

/** Puts a text part with only the element in front of the unchanged content. */
function wrapWithElement(octets: Octets, root: MimeEntity, line: string, boundary: string): Octets {
  const head = concatChunks([
    messageFields(root),
    structuredField('Content-Type', formatParameterised('multipart/mixed', [['boundary', boundary]])),
    asciiBytes(`\r\n--${boundary}\r\n`),
    structuredField('Content-Type', `text/plain; charset=utf-8; ${PARAMETER}=1`),
    asciiBytes('Content-Transfer-Encoding: quoted-printable\r\n\r\n'),
    ...encodeQuotedPrintable([utf8Bytes(`${line}\r\n\r\n`)]),
    asciiBytes(`\r\n--${boundary}\r\n`),
    ...entityChunks(contentFields(root, null), []),
  ]);
  const tail = asciiBytes(`\r\n--${boundary}--\r\n`);
  return joinOctets([toOctets(head), sliceOctets(octets, root.bodyStart, root.end), toOctets(tail)]);
}

function unwrapContent(octets: Octets, root: MimeEntity, content: MimeEntity): Octets {
  const header = concatChunks([messageFields(root), ...entityChunks(contentFields(content, null), [])]);
  return joinOctets([toOctets(header), sliceOctets(octets, content.bodyStart, content.end)]);
}

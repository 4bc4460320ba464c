/**
 * Finds text that lies outside all parts of a malformed message, where no mail client shows it, and boundaries that a
 * multipart uses but does not declare. The preamble and epilogue of a well-formed multipart are not stray text (RFC
 * 2046 §5.1.1).
 */
import { Buffer } from 'node:buffer';
import { isMboxSeparator, structuredField } from './header.ts';
import type { Octets } from './octets.ts';
import { asciiBytes, isAscii, latin1Text, readBodyLines } from './text.ts';
import { type MimeEntity, PARTS_MAX } from './tree.ts';

/** Stray text is held in memory, and is usually a footer or a sentence. Longer text stays where it is. */
const TEXT_OCTETS_MAX = 1024 * 1024;

/** Parts are held in memory while they are repaired. */
export const REPAIRED_BYTES_MAX = 50_000_000;

export interface StrayTexts {
  readonly before: readonly Uint8Array[];
  /** Whole entities with their headers, whereas `before` holds bare text. */
  readonly after: readonly Uint8Array[];
  /** The preamble or epilogue has moved to `before` or `after`, and must be dropped from the entity. */
  readonly includesPreamble: boolean;
  readonly includesEpilogue: boolean;
}

export function findStrayTexts(octets: Octets, entity: MimeEntity): StrayTexts | null {
  const malformedLines = entity.header.malformed
    .filter(({ raw }) => !isMboxSeparator(raw))
    .map(({ raw }) => raw);
  const before: Uint8Array[] = malformedLines.length > 0 ? [Buffer.concat(malformedLines)] : [];
  const isMultipart = entity.children.length > 0 && entity.contentType.value.startsWith('multipart/');
  const boundary = entity.contentType.parameters.get('boundary') ?? '';
  // Without the empty line, the text after the header was not written as a preamble.
  const followsHeader = isMultipart && entity.bodyStart === entity.headerEnd;
  const preamble = followsHeader
    ? readStrayText(octets, entity.bodyStart, entity.preambleEnd, boundary)
    : null;
  const isClosedEarly = isMultipart && hasPartInEpilogue(octets, entity);
  const after = isClosedEarly ? readEpilogueParts(octets, entity, boundary) : [];
  if (preamble !== null && !NOTICE.test(latin1Text(preamble))) before.push(preamble);
  if (before.length === 0 && after.length === 0) return null;
  return {
    before,
    after,
    includesPreamble: preamble !== null && before.includes(preamble),
    includesEpilogue: after.length > 0,
  };
}

/** RFC 2046 §5.1.1: a notice for non-MIME clients is a legitimate preamble. */
const NOTICE = /mime|multi-?part/i;

const CONTENT_FIELD = /^content-(?:type|disposition|transfer-encoding):/i;

/** Some scripts write the close delimiter after every part, or between parts. Lenient clients show the parts that follow. */
export function hasPartInEpilogue(octets: Octets, { contentType, epilogueStart, end }: MimeEntity): boolean {
  const delimiter = `--${contentType.parameters.get('boundary') ?? ''}`;
  if (end - epilogueStart <= '\r\n'.length) return false;
  let isFirst = true;
  let isOpen = false;
  for (const line of readBodyLines(octets.chunks(epilogueStart, end))) {
    const text = line.trimEnd();
    if (text === delimiter) isOpen = true;
    else if (text !== '' && text !== `${delimiter}--`) {
      if (isOpen || (isFirst && CONTENT_FIELD.test(text))) return true;
      isFirst = false;
    }
  }
  return false;
}

/** Returns complete entities. */
function readEpilogueParts(
  octets: Octets,
  { epilogueStart, end }: MimeEntity,
  boundary: string,
): Uint8Array[] {
  if (end - epilogueStart > REPAIRED_BYTES_MAX) return [];
  const escaped = boundary.replace(/\W/g, '\\$&');
  const sections = latin1Text(octets.slice(epilogueStart, end)).split(
    new RegExp(`(?:^|\\r?\\n)--${escaped}(?:--)?[ \\t]*(?=\\r?\\n|$)`),
    PARTS_MAX,
  );
  if (sections.length === PARTS_MAX) return [];
  return sections
    .map((section) => section.replace(/^[\r\n]+/, ''))
    .filter((text) => /\S/.test(text))
    .map((text) => {
      const bytes = Buffer.from(text, 'latin1');
      return /^(?:content-[\w-]+|mime-version):/i.test(text) ? bytes : textEntity(bytes);
    });
}

const PARAMETER = /^(?:(?:file)?name[*\d]*|boundary|charset)=/i;
const PARAMETER_NAME_OCTETS_MAX = 20;

/** Offsets of the lines that continue a Content-Type or Content-Disposition field, but lack the leading white space. */
export function findUnindentedParameters(octets: Octets, { header, end, defects }: MimeEntity): number[] {
  if (!defects.includes('header-malformed')) return [];
  return header.fields
    .filter(({ key }) => key === 'content-type' || key === 'content-disposition')
    .map((field) => field.end)
    .filter(
      (offset) =>
        offset < end &&
        PARAMETER.test(latin1Text(octets.slice(offset, Math.min(offset + PARAMETER_NAME_OCTETS_MAX, end)))),
    );
}

function readStrayText(octets: Octets, start: number, end: number, boundary: string): Buffer | null {
  if (end <= start || end - start > TEXT_OCTETS_MAX) return null;
  const text = latin1Text(octets.slice(start, end));
  const lines = text.split('\n').filter((line) => !line.startsWith(`--${boundary}`)); // Drops repeated close delimiters.
  return /\S/.test(lines.join('')) ? Buffer.from(lines.join('\n').trimEnd(), 'latin1') : null;
}

/** Wraps a text in the header that it needs as a part. */
export function textEntity(text: Uint8Array): Uint8Array {
  const fields = isAscii(latin1Text(text))
    ? []
    : [
        structuredField('Content-Type', `text/plain; charset=${guessTextCharset([text])}`),
        structuredField('Content-Transfer-Encoding', '8bit'),
      ];
  return Buffer.concat([...fields, asciiBytes('\r\n'), text]);
}

/** Guesses the charset of undeclared text: UTF-8 if it is valid, otherwise the legacy Western code page. */
export function guessTextCharset(chunks: Iterable<Uint8Array>): 'utf-8' | 'windows-1252' {
  const decoder = new TextDecoder('utf-8', { fatal: true });
  try {
    for (const chunk of chunks) decoder.decode(chunk, { stream: true });
    decoder.decode();
    return 'utf-8';
  } catch {
    return 'windows-1252'; // TypeError: invalid UTF-8.
  }
}

/** Only the start of a body is searched for a delimiter. */
const SEARCH_OCTETS = 65_536;

/** Finds the real boundary of a multipart that declares none or a wrong one: a `--…` line followed by a header or an empty line. */
export function detectBoundary(octets: Octets, { bodyStart, end }: MimeEntity): string | null {
  const text = latin1Text(octets.slice(bodyStart, Math.min(end, bodyStart + SEARCH_OCTETS)));
  const found = /^--([^\s"\\]{1,70})[ \t]*\r?\n(?=\r?\n|content-[\w-]+:)/im.exec(text);
  return found?.[1] ?? null;
}

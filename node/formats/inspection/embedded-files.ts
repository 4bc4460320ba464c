/** Separates the files that are encoded into a plain text or a calendar from the text around them. */
import { decodeUuencode } from '#domain/formats/mime/transfer.ts';
import { embedsFile } from '#domain/mail/structure/calendar-object.ts';
import { findFilesInText } from '#domain/mail/structure/files-in-text.ts';
import type { UnreadableCause } from '#domain/policy/content/inspection.ts';

interface EmbeddedFile {
  readonly name: string;
  readonly bytes: Buffer;
}

export interface SeparatedText {
  readonly text: string;
  readonly files: readonly EmbeddedFile[];
  readonly html?: readonly string[];
  /** Something in the text is encoded in a way that is not read. */
  readonly unreadable?: UnreadableCause | undefined;
}

export const EMBEDDED_FILE_MARKER = /^(?:begin[ -]|=ybegin |\(This file must|-----BEGIN PGP MESSAGE)/m;
const BASE64_LINE = /[A-Za-z0-9+/]+={0,2}\r?\n/y;
const UUENCODED_LINE = /[!-`][ -`]{0,85}\r?\n/y;

/** Decodes the files that uuencode wrote, in either of its encodings. */
export function extractEncodedFiles(source: string): SeparatedText {
  if (!EMBEDDED_FILE_MARKER.test(source)) return { text: source, files: [] };
  const files: EmbeddedFile[] = [];
  const opening = /^begin(-base64)? +[0-7]{3,4} +(\S.*)\r?\n/gm;
  let text = '';
  let offset = 0;
  for (let match = opening.exec(source); match; match = opening.exec(source)) {
    const [, isBase64, name = ''] = match;
    const start = opening.lastIndex;
    const end = skipLines(source, start, isBase64 ? BASE64_LINE : UUENCODED_LINE);
    const closing = isBase64 ? /====/y : /(?: ?\r?\n)?end\b/y;
    closing.lastIndex = end;
    opening.lastIndex = end;
    if (!closing.test(source)) continue; // Prose, or a damaged file, which is reported below.
    const data = source.slice(start, end);
    const bytes = isBase64
      ? Buffer.from(data, 'base64')
      : Buffer.concat([...decodeUuencode([Buffer.from(data)])]);
    files.push({ name, bytes });
    text += source.slice(offset, match.index);
    offset = closing.lastIndex;
  }
  text += source.slice(offset);
  if (findFilesInText([Buffer.from(text)]).length > 0) return { text, files, unreadable: 'unsupported' };
  return { text, files, unreadable: /^-----BEGIN PGP MESSAGE-----/m.test(text) ? 'encrypted' : undefined };
}

/** Returns the offset after the consecutive lines that match `line`, which must have the sticky flag. */
function skipLines(text: string, start: number, line: RegExp): number {
  let end = start;
  for (line.lastIndex = start; line.test(text);) end = line.lastIndex;
  return end;
}

/** iCalendar (RFC 5545) or vCard (RFC 6350). */
export const isCalendarOrCard = (bytes: Buffer): boolean =>
  /^(?:\xef\xbb\xbf)?\s*BEGIN:V(?:CALENDAR|CARD)/i.test(bytes.toString('latin1', 0, 40));

/** Before decoding, because a fold may split a character. */
export const unfoldLines = (bytes: Buffer): Buffer =>
  Buffer.from(bytes.toString('latin1').replace(/\r?\n[ \t]/g, ''), 'latin1');

export function extractCalendarContent(unfoldedText: string): SeparatedText {
  const files: EmbeddedFile[] = [];
  const html: string[] = [];
  const text = unfoldedText.replace(/^.+$/gm, (line) => {
    if (embedsFile(line)) {
      const start = Math.max(line.lastIndexOf(':'), line.lastIndexOf(',')) + 1;
      const name = /FILENAME="?([^";:]+)/i.exec(line.slice(0, start))?.[1] ?? '';
      files.push({ name, bytes: Buffer.from(line.slice(start), 'base64') });
      return '';
    }
    const plain = line.replace(/\\([nN,;\\])/g, (_, escaped: string) =>
      /n/i.test(escaped) ? '\n' : escaped,
    );
    if (!/^X-ALT-DESC/i.test(line)) return plain;
    html.push(plain.slice(plain.indexOf(':') + 1));
    return '';
  });
  return { text, files, html };
}

/**
 * The text of a file as people save it: UTF-8 or UTF-16, with or without a byte-order mark, which is no part of it.
 *
 * Anything else is refused with its line. An "ANSI" file (Windows-1252, Latin-1) holds the same octets as one of a dozen
 * other code pages, so its letters could only be guessed: a rule that looks for "Gehälter" would never match.
 */
export type DecodedText =
  | { readonly kind: 'text'; readonly text: string; readonly encoding: TextEncoding }
  /** `line` counts from 1; `reason` says what is wrong there and what to do. */
  | { readonly kind: 'refused'; readonly line: number; readonly reason: string };
type TextEncoding = 'utf-8' | 'utf-16le' | 'utf-16be';

const NOT_UTF8 = 'this line is not UTF-8 (the file was probably saved as "ANSI"): save it as UTF-8';
const DAMAGED =
  'this line is not readable text (the file is damaged or mixes two encodings): save it as UTF-8';
const OFFICE_FILE =
  'this is a ZIP archive or an office document, not text: save it as UTF-8 text, or a spreadsheet as "CSV UTF-8"';

/** ZIP, which .xlsx, .ods and .docx are, too; and what .xls, and .xlsx with a password, are. */
const OFFICE_MARKS: readonly (readonly number[])[] = [
  [0x50, 0x4b, 0x03, 0x04],
  [0xd0, 0xcf, 0x11, 0xe0],
];

/** Line feed, or carriage return and line feed, or a carriage return alone. */
const LINE_END = /\r\n?|\n/g;
/**
 * A line end of a one-octet encoding read as one character of UTF-16LE. Unicode has no such character, and every
 * `echo … >> file` of the Windows command line that lands behind UTF-16 text leaves it, or an odd number of octets.
 */
const NO_UTF16 = /[\0\u0a0d]/;

export function decodeText(bytes: Uint8Array): DecodedText {
  if (OFFICE_MARKS.some((mark) => mark.every((octet, at) => bytes[at] === octet)))
    return { kind: 'refused', line: 1, reason: OFFICE_FILE };
  const encoding = encodingOf(bytes);
  const text = new TextDecoder(encoding).decode(bytes).replace(/^\ufeff+/, '');
  const wrong = text.search(encoding === 'utf-8' ? /\0/ : NO_UTF16);
  if (wrong >= 0) return { kind: 'refused', line: lineAt(text, wrong), reason: DAMAGED };
  try {
    new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    // The first replacement character stands for the first octets that are no text, or was written there.
    const reason = encoding === 'utf-8' ? NOT_UTF8 : DAMAGED;
    return { kind: 'refused', line: lineAt(text, text.indexOf('\ufffd')), reason };
  }
  return { kind: 'text', text, encoding };
}

/** By the mark; without one, UTF-16 shows by the zero octet that each letter of ASCII has before or behind it. */
function encodingOf(bytes: Uint8Array): TextEncoding {
  const [first, second] = bytes;
  if (first === 0xff && second === 0xfe) return 'utf-16le';
  if (first === 0xfe && second === 0xff) return 'utf-16be';
  // Zeros that begin behind the first line are text of another encoding, added later.
  const lineFeed = bytes.indexOf(0x0a);
  const zero = bytes.indexOf(0);
  if (zero < 0 || (lineFeed >= 0 && zero > lineFeed + 1)) return 'utf-8';
  let odd = 0;
  let all = 0;
  for (let at = zero; at >= 0; at = bytes.indexOf(0, at + 1)) {
    all++;
    odd += at % 2;
  }
  return odd * 2 > all ? 'utf-16le' : 'utf-16be';
}

function lineAt(text: string, at: number): number {
  return (text.slice(0, at).match(LINE_END)?.length ?? 0) + 1;
}

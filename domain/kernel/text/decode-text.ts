/**
 * Decodes a text file in UTF-8 or UTF-16, dropping any byte-order mark.
 *
 * Anything else is rejected with a line number. An "ANSI" file (Windows-1252, Latin-1) is indistinguishable from a
 * dozen other code pages, and after a wrong guess a rule that looks for "Gehälter" would never match.
 */
export type DecodedText =
  | { readonly kind: 'text'; readonly text: string; readonly encoding: TextEncoding }
  /** `line` is 1-based. `reason` describes the problem and the remedy. */
  | { readonly kind: 'refused'; readonly line: number; readonly reason: string };
export type TextEncoding = 'utf-8' | 'utf-16le' | 'utf-16be';

const NOT_UTF8 = 'this line is not UTF-8 (the file was probably saved as "ANSI"): save it as UTF-8';
const DAMAGED =
  'this line is not readable text (the file is damaged or mixes two encodings): save it as UTF-8';
const OFFICE_FILE =
  'this is a ZIP archive or an office document, not text: save it as UTF-8 text, or a spreadsheet as "CSV UTF-8"';

/** The signatures of ZIP (including .xlsx, .ods and .docx) and of OLE files (.xls and password-protected .xlsx). */
const OFFICE_SIGNATURES: readonly (readonly number[])[] = [
  [0x50, 0x4b, 0x03, 0x04],
  [0xd0, 0xcf, 0x11, 0xe0],
];

const LINE_END = /\r\n?|\n/g;
/**
 * U+0A0D, which is unassigned, is a single-byte CRLF read as UTF-16LE. Appending to a UTF-16 file with `echo … >> file`
 * on Windows leaves either this or an odd number of bytes.
 */
const INVALID_UTF16 = /[\0\u0a0d]/;

/** `encoding` is given for a later part of a file, which has no byte-order mark. */
export function decodeText(bytes: Uint8Array, encoding = detectTextEncoding(bytes)): DecodedText {
  if (OFFICE_SIGNATURES.some((signature) => signature.every((octet, offset) => bytes[offset] === octet)))
    return { kind: 'refused', line: 1, reason: OFFICE_FILE };
  const text = new TextDecoder(encoding).decode(bytes).replace(/^\ufeff+/, '');
  const invalidAt = text.search(encoding === 'utf-8' ? /\0/ : INVALID_UTF16);
  if (invalidAt >= 0) return { kind: 'refused', line: lineAt(text, invalidAt), reason: DAMAGED };
  try {
    new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    // The first replacement character marks the first invalid bytes, unless the file itself contains one.
    const reason = encoding === 'utf-8' ? NOT_UTF8 : DAMAGED;
    return { kind: 'refused', line: lineAt(text, text.indexOf('\ufffd')), reason };
  }
  return { kind: 'text', text, encoding };
}

/** Detects the encoding from the byte-order mark or, failing that, from the zero byte next to each ASCII character in UTF-16. */
export function detectTextEncoding(bytes: Uint8Array): TextEncoding {
  const [first, second] = bytes;
  if (first === 0xff && second === 0xfe) return 'utf-16le';
  if (first === 0xfe && second === 0xff) return 'utf-16be';
  // Zero bytes that start only after the first line were appended later in another encoding.
  const lineFeed = bytes.indexOf(0x0a);
  const zero = bytes.indexOf(0);
  if (zero < 0 || (lineFeed >= 0 && zero > lineFeed + 1)) return 'utf-8';
  let oddCount = 0;
  let zeroCount = 0;
  for (let offset = zero; offset >= 0; offset = bytes.indexOf(0, offset + 1)) {
    zeroCount++;
    oddCount += offset % 2;
  }
  return oddCount * 2 > zeroCount ? 'utf-16le' : 'utf-16be';
}

function lineAt(text: string, offset: number): number {
  return (text.slice(0, offset).match(LINE_END)?.length ?? 0) + 1;
}

/** Conversions between octets and text: ASCII, Latin-1 (one character per octet) and UTF-8. */
import { Buffer, isUtf8 } from 'node:buffer';

/** A Buffer view of the same memory, for its native search methods. */
export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** One character per octet, so that positions in the text are positions in the bytes. */
export function latin1Text(bytes: Uint8Array): string {
  return asBuffer(bytes).toString('latin1');
}

const WINDOWS_1252_DECODER = new TextDecoder('windows-1252');

/**
 * Decodes a header field as mail clients do: as UTF-8 (RFC 6532), otherwise as Windows-1252. Never throws; isolated
 * invalid octets in UTF-8 become U+FFFD. Raw octets inside an encoded word are escaped, so that they are decoded in
 * that word's charset.
 */
export function decodeFieldText(bytes: Uint8Array): string {
  const latin1 = latin1Text(bytes);
  if (isAscii(latin1)) return latin1;
  const buffer = Buffer.from(latin1.replace(Q_WORD, escapeRawOctets), 'latin1');
  return looksLikeUtf8(buffer) ? buffer.toString('utf8') : WINDOWS_1252_DECODER.decode(buffer);
}

const looksLikeUtf8 = (buffer: Buffer): boolean => /[^\0-\x7f\ufffd]/.test(buffer.toString('utf8'));

/** RFC 2047 §2 and §4.2. Each class stops at `?`: linear time. */
const Q_WORD = /=\?([^?\s]{1,80})\?q\?([^?]*)\?=/gi;
const WESTERN_LABEL = /^(?:iso-8859-15?|windows-1252|us-ascii)$/i;

/** Programs that forget to escape also confuse UTF-8 and Latin-1; the octets show which one it is. */
function escapeRawOctets(word: string, label: string, text: string): string {
  if (isAscii(text)) return word;
  const octets = Buffer.from(text, 'latin1');
  let charset = label;
  if (!/=[89a-f][0-9a-f]/i.test(text)) {
    if (WESTERN_LABEL.test(label) && isUtf8(octets)) charset = 'utf-8';
    else if (/^utf-?8$/i.test(label) && !looksLikeUtf8(octets)) charset = 'windows-1252';
  }
  const escaped = text.replace(/[\x80-\xff]/g, (c) => `=${c.charCodeAt(0).toString(16).toUpperCase()}`);
  return `=?${charset}?Q?${escaped}?=`;
}

export function utf8Bytes(text: string): Uint8Array {
  return Buffer.from(text, 'utf8');
}

/** Throws if the text is not ASCII, which is a bug in the caller. */
export function asciiBytes(text: string): Uint8Array {
  if (!isAscii(text)) throw new RangeError('text is not ASCII');
  return Buffer.from(text, 'latin1');
}

export function isAscii(text: string): boolean {
  for (let i = 0; i < text.length; i += 1) {
    if (text.charCodeAt(i) > 0x7f) return false;
  }
  return true;
}

/**
 * Trims these characters from both ends. An end-anchored regular expression would restart at every blank in the text,
 * which takes minutes on a field full of them.
 */
export function trimCharacters(text: string, characters = ' \t'): string {
  let start = 0;
  let end = text.length;
  while (start < end && characters.includes(text[start]!)) start += 1;
  while (end > start && characters.includes(text[end - 1]!)) end -= 1;
  return text.slice(start, end);
}

/** Concatenates all chunks into one array. Only for small data (headers, notices). */
export function concatChunks(chunks: Iterable<Uint8Array>): Uint8Array {
  const copies: Uint8Array[] = [];
  for (const chunk of chunks) copies.push(Uint8Array.from(chunk)); // Copied, because the source may reuse the chunk.
  return Buffer.concat(copies);
}

/** The total size of the chunks. Used as a first pass where a length must be written before the data. */
export function totalByteLength(chunks: Iterable<Uint8Array>): number {
  let sizeBytes = 0;
  for (const chunk of chunks) sizeBytes += chunk.length;
  return sizeBytes;
}

/** The chunks already read from a message, followed by the rest. */
export function* prependChunks(
  alreadyRead: readonly Uint8Array[],
  rest: Iterator<Uint8Array>,
): Generator<Uint8Array> {
  yield* alreadyRead;
  for (let next = rest.next(); !next.done; next = rest.next()) yield next.value;
}

// The lines of a body, read as a stream. One character per byte.

const LINE_CHARACTERS_MAX = 65_536;

/** Yields batches of whole lines, without the last LF. A very long line is returned in several pieces, which bounds memory. */
export function* readLineBatches(chunks: Iterable<Uint8Array>): Generator<string, void> {
  let rest = '';
  for (const chunk of chunks) {
    for (let offset = 0; offset < chunk.length; offset += LINE_CHARACTERS_MAX) {
      const text = latin1Text(chunk.subarray(offset, offset + LINE_CHARACTERS_MAX));
      const end = text.lastIndexOf('\n');
      if (end !== -1) yield rest + text.slice(0, end);
      rest = end === -1 ? rest + text : text.slice(end + 1);
      if (rest.length < LINE_CHARACTERS_MAX) continue;
      yield rest;
      rest = '';
    }
  }
  if (rest !== '') yield rest;
}

/** The first match of a pattern that does not span lines. */
export function findLine(chunks: Iterable<Uint8Array>, pattern: RegExp): RegExpExecArray | null {
  for (const batch of readLineBatches(chunks)) {
    const match = pattern.exec(batch);
    if (match) return match;
  }
  return null;
}

export const splitLineBatch = (batch: string): string[] =>
  batch.split('\n').map((line) => (line.endsWith('\r') ? line.slice(0, -1) : line));

/** Without line endings. */
export function* readBodyLines(chunks: Iterable<Uint8Array>): Generator<string, void> {
  for (const batch of readLineBatches(chunks)) yield* splitLineBatch(batch);
}

/** Finds the end of a message's header while it arrives, and notes which fields it has. Pure. */

import { isKnownName } from '#domain/formats/mime/field-classes.ts';
import { isMboxSeparator } from '#domain/formats/mime/header.ts';
import { asBuffer } from '#domain/formats/mime/text.ts';

const CRLF = Buffer.from('\r\n');
const EMPTY_BUFFER = Buffer.alloc(0);
const FIELD = /^([!-9;-~]+)[ \t]*:/; // RFC 5322 §2.2, with white space before the colon (§4.5)
const NAME_CHARS_MAX = 100; // No real field name is longer.

export interface HeaderSummary {
  /** The number of fields before the first line that is not one. */
  readonly fields: number;
  readonly receivedLines: number;
  readonly hasMessageId: boolean;
  readonly hasDate: boolean;
  readonly hasFrom: boolean;
  /** `text`: the first line is not a field, or no field has a well-known name. */
  readonly startsWith: 'field' | 'mailbox-line' | 'text';
}

/** Finds the empty line after the header incrementally, scanning each chunk once. */
export class HeaderEndFinder {
  #bytesSeen = 0;
  #tail: Buffer = EMPTY_BUFFER;

  /** Returns the offset after the header's last line (before the empty line), or -1 if it has not arrived yet. */
  find(chunk: Uint8Array): number {
    const window = this.#bytesSeen === 0 ? asBuffer(chunk) : Buffer.concat([this.#tail, chunk]);
    const base = this.#bytesSeen - this.#tail.length;
    if (base === 0 && window.subarray(0, 2).equals(CRLF)) return 0;
    this.#bytesSeen += chunk.length;
    this.#tail = window.subarray(Math.max(0, window.length - 3));
    const offset = window.indexOf('\r\n\r\n');
    return offset === -1 ? -1 : base + offset + 2;
  }
}

export function readHeader(header: Buffer): HeaderSummary {
  let fields = 0;
  let fieldsEnded = false;
  let receivedLines = 0;
  let hasMessageId = false;
  let hasDate = false;
  let hasFrom = false;
  let hasKnownName = header.length === 0; // The message then starts with its own empty line.
  let startsWith: HeaderSummary['startsWith'] = 'field';
  for (let offset = 0; offset < header.length;) {
    const end = findLineEnd(header, offset);
    const isFolded = isWhiteSpace(header[offset]);
    const name = isFolded ? undefined : readFieldName(header, offset, end);
    if (name === undefined) fieldsEnded ||= !isFolded;
    else if (!fieldsEnded) fields += 1;
    if (name === 'received') receivedLines += 1;
    else if (name === 'message-id') hasMessageId = true;
    else if (name === 'date') hasDate = true;
    else if (name === 'from') hasFrom = true;
    if (name !== undefined && isKnownName(name)) hasKnownName = true;
    if (offset === 0 && name === undefined) {
      startsWith = classifyLeadingLine(header.subarray(0, end));
      fieldsEnded = startsWith === 'text';
    }
    offset = end + 2;
  }
  if (startsWith === 'text' || !hasKnownName)
    return { fields, receivedLines, hasMessageId: false, hasDate: false, hasFrom: false, startsWith: 'text' };
  return { fields, receivedLines, hasMessageId, hasDate, hasFrom, startsWith };
}

/** For a first line that is not a field. */
const classifyLeadingLine = (line: Buffer): HeaderSummary['startsWith'] =>
  isMboxSeparator(line) ? 'mailbox-line' : 'text';

function findLineEnd(header: Buffer, start: number): number {
  const found = header.indexOf(CRLF, start);
  return found === -1 ? header.length : found;
}

const isWhiteSpace = (byte: number | undefined): boolean => byte === 0x20 || byte === 0x09;

/** In lower case; undefined if the line does not start a field. */
function readFieldName(header: Buffer, start: number, end: number): string | undefined {
  const text = header.toString('latin1', start, Math.min(end, start + NAME_CHARS_MAX));
  return FIELD.exec(text)?.[1]?.toLowerCase();
}

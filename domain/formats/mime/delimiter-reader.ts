/**
 * The line reader behind the MIME parser. It finds header blocks and the delimiters of the open multiparts (RFC 2046
 * §5.1.1) in a single forward pass.
 */

import { Buffer } from 'node:buffer';
import { ByteWindow } from './byte-window.ts';
import { beginsField, HEADER_BYTES_MAX, isMboxSeparator } from './header.ts';
import type { Octets } from './octets.ts';
import { latin1Text } from './text.ts';

/** RFC 2046 §5.1.1 says 70; some programs exceed it. */
export const BOUNDARY_OCTETS_MAX = 200;
/** The longest delimiter line, including padding. Longer lines are never delimiters. */
const DELIMITER_LINE_OCTETS_MAX = BOUNDARY_OCTETS_MAX + 104;

/** Fields that occur once in a header and rarely start a line of body text. */
const SINGLE_FIELDS = new Set(
  'from to subject message-id mime-version content-type content-transfer-encoding dkim-signature'.split(' '),
);
const ADDRESS_FIELDS = new Set(['from', 'to']);
/** How many lines to search for those fields. */
const LOOKAHEAD_LINES_MAX = 20;

/** The lower-case names of all fields that start in these lines. */
const fieldNames = (lines: Uint8Array): string[] =>
  Array.from(latin1Text(lines).matchAll(/^([!-9;-~]{1,40})[ \t]*:/gm), (match) => match[1]!.toLowerCase());

const TAB = 0x09;
const LF = 0x0a;
const CR = 0x0d;
const SPACE = 0x20;
const DASH = 0x2d;

const isBlank = (octet: number): boolean => octet === SPACE || octet === TAB;

/** Returned by `#lineFeedFrom` in place of an offset. */
const HEADER_TOO_LONG = -2;
const LINE_WITH_DASHES = Buffer.from('\n--');
/** The CRLF and the two dashes with which a delimiter begins. */
const DELIMITER_START_OCTETS = 4;

export interface Delimiter {
  /** Includes the preceding line ending. */
  readonly start: number;
  /** Includes the following line ending, except for a close delimiter. */
  readonly end: number;
  readonly boundary: string;
  readonly closes: boolean;
}

interface HeaderLines {
  /** The offset after the last header line. */
  readonly headerEnd: number;
  /** The offset after the empty line. */
  readonly bodyStart: number;
  /** The header ended with an empty line. */
  readonly ended: boolean;
  /** Body text started where a field was expected. */
  readonly textFollows: boolean;
  /** The delimiter that ended the header, if there was no empty line. */
  readonly delimiter: Delimiter | null;
}

export class DelimiterReader {
  readonly #window: ByteWindow;
  readonly #isActiveBoundary: (boundary: string) => boolean;

  /** `isActiveBoundary` decides which boundaries (one character per octet) are currently active. */
  constructor(octets: Octets, isActiveBoundary: (boundary: string) => boolean) {
    this.#window = new ByteWindow(octets);
    this.#isActiveBoundary = isActiveBoundary;
  }

  /** A copy of [from, to) from the most recently read header. */
  copy(from: number, to: number): Uint8Array {
    return this.#window.copy(from, to);
  }

  close(): void {
    this.#window.close();
  }

  /**
   * Reads the header block from `start` up to an empty line, a delimiter, the end of the input, or body text that
   * follows without an empty line. Returns null if the header is too long.
   */
  readHeaderLines(start: number): HeaderLines | null {
    let line = start;
    let mboxSeparatorEnd = -1;
    while (true) {
      const lf = this.#lineFeedFrom(line, start);
      if (lf === HEADER_TOO_LONG) return null;
      const end = lf === -1 ? this.#window.end : lf + 1;
      const length = end - line - (lf === -1 ? 0 : 1);
      const first = this.#octet(line);
      if (length === 0 || (length === 1 && first === CR && lf !== -1)) {
        // An empty line, or the end of the input.
        return { headerEnd: line, bodyStart: end, ended: lf !== -1, textFollows: false, delimiter: null };
      }
      if (first === DASH) {
        const delimiter = this.#delimiterAt(line, start, lf === -1 ? end : lf);
        if (delimiter !== null) {
          const headerEnd = Math.max(delimiter.start, start);
          return { headerEnd, bodyStart: headerEnd, ended: false, textFollows: false, delimiter };
        }
      }
      if (line === start && isMboxSeparator(this.#view(line, end))) mboxSeparatorEnd = end;
      else if (line === start || !isBlank(first)) {
        if (!beginsField(this.#view(line, end)) && !this.#headerContinues(start, line, end)) {
          const headerEnd = line === mboxSeparatorEnd ? start : line; // `From` was the start of a sentence.
          return { headerEnd, bodyStart: headerEnd, ended: false, textFollows: true, delimiter: null };
        }
      }
      if (lf === -1) {
        return { headerEnd: end, bodyStart: end, ended: false, textFollows: false, delimiter: null };
      }
      line = end;
    }
  }

  /**
   * Decides whether the non-field line [badLine, from) is a damaged header line (a field broken in two) rather than the
   * first line of the body. That is assumed if a once-only field that has not been seen yet follows soon.
   */
  #headerContinues(start: number, badLine: number, from: number): boolean {
    const seen = new Set(fieldNames(this.#view(start, badLine)));
    let line = badLine;
    let end = from;
    for (let lines = 0; lines < LOOKAHEAD_LINES_MAX; lines += 1) {
      const text = latin1Text(this.#view(line, end));
      if (/^(?:--|\r?\n)/.test(text)) return false; // A part delimiter, or the end of the header.
      const [name = ''] = fieldNames(this.#view(line, end));
      if (SINGLE_FIELDS.has(name) && !seen.has(name) && (!ADDRESS_FIELDS.has(name) || text.includes('@')))
        return true;
      const lf = this.#lineFeedFrom(end, start);
      if (lf < 0) return false;
      line = end;
      end = lf + 1;
    }
    return false;
  }

  /** The offset of the next LF; -1 at the end of the message, or `HEADER_TOO_LONG` for the header at `start`. */
  #lineFeedFrom(from: number, start: number): number {
    let searched = from;
    while (true) {
      const found = this.#window.bytes.indexOf(LF, searched - this.#window.start);
      const end = found === -1 ? this.#window.end : this.#window.start + found;
      if (end - start > HEADER_BYTES_MAX) return HEADER_TOO_LONG;
      if (found !== -1) return end;
      searched = this.#window.end;
      if (!this.#window.advance(Math.max(0, start - 2))) return -1;
    }
  }

  #view(from: number, to: number): Uint8Array {
    return this.#window.bytes.subarray(from - this.#window.start, to - this.#window.start);
  }

  #octet(offset: number): number {
    return this.#window.bytes[offset - this.#window.start] ?? -1;
  }

  /** Finds the next active delimiter. `offset` is the start of a line, or the end of the previous line. */
  find(offset: number): Delimiter | null {
    let line = offset;
    while (true) {
      // The window must hold a whole delimiter line and the line ending before it.
      const keepFrom = Math.max(0, line - 2);
      let lf = this.#window.bytes.indexOf(LF, line - this.#window.start);
      while (
        lf === -1 &&
        this.#window.end - line <= DELIMITER_LINE_OCTETS_MAX &&
        this.#window.advance(keepFrom)
      ) {
        lf = this.#window.bytes.indexOf(LF, line - this.#window.start);
      }
      const end = lf === -1 ? this.#window.end : this.#window.start + lf;
      if (this.#octet(line) === DASH) {
        const delimiter = this.#delimiterAt(line, 0, end);
        if (delimiter !== null) return delimiter;
      }
      const next = this.#nextDashes(line);
      if (next === -1) return null;
      line = next;
    }
  }

  /** The start of the next line after `line` that begins with `--`. */
  #nextDashes(line: number): number {
    let from = line;
    while (true) {
      const { bytes, start, end } = this.#window;
      // Base64 has no dashes, and searching for a rare octet is many times faster than for a line ending.
      const dash = bytes.indexOf(DASH, from - start + 1);
      const found = dash === -1 ? -1 : bytes.indexOf(LINE_WITH_DASHES, dash - 1);
      if (found !== -1) return start + found + 1;
      from = Math.max(from, end - 2); // The window may end with `\n-`.
      if (!this.#window.advanceTo(DASH, DELIMITER_START_OCTETS)) return -1;
      from = Math.max(from, this.#window.start);
    }
  }

  /** Parses the line [line, lf) as a delimiter. Null unless it is an active one. */
  #delimiterAt(line: number, notBefore: number, lf: number): Delimiter | null {
    if (lf - line > DELIMITER_LINE_OCTETS_MAX) return null;
    const text = this.#window.bytes.toString('latin1', line - this.#window.start, lf - this.#window.start);
    if (!text.startsWith('--')) return null;
    // RFC 2046 §5.1.1 `transport-padding`
    const name = text.slice(2).replace(/[ \t]*\r?$/, '');
    let closes = false;
    if (!this.#isActiveBoundary(name)) {
      closes = name.endsWith('--') && this.#isActiveBoundary(name.slice(0, -2));
      if (!closes) return null;
    }
    let start = line;
    if (start > notBefore && this.#octet(start - 1) === LF) start -= 1;
    if (start < line && start > notBefore && this.#octet(start - 1) === CR) start -= 1;
    const lineEnd = this.#octet(lf) === LF ? lf + 1 : lf;
    const closeEnd = text.endsWith('\r') ? lf - 1 : lf;
    return {
      start,
      end: closes ? closeEnd : lineEnd,
      boundary: closes ? name.slice(0, -2) : name,
      closes,
    };
  }
}

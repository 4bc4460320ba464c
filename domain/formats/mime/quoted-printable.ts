/**
 * Streaming encoder and decoder for quoted-printable (RFC 2045 §6.7).
 *
 * The encoder keeps CRLF as a line ending and encodes any other CR or LF. No output line starts with `From `, `.` or
 * `--`, so relays leave it alone (RFC 8551 §3.1.3) and it cannot collide with a boundary. The decoder never fails:
 * invalid escapes are passed through.
 */
import { Buffer } from 'node:buffer';

/** RFC 2045 §6.7 (5): 76 characters per line, including the `=` of a soft break. */
const LINE_CHARACTERS = 75;

const CR = 0x0d;
const LF = 0x0a;
const EQUALS = 0x3d;
const SPACE = 0x20;
const TAB = 0x09;
const TILDE = 0x7e;
const CAPITAL_F = 0x46;
const DOT = 0x2e;
const DASH = 0x2d;
const isSpace = (octet: number): boolean => octet === SPACE || octet === TAB;

/** Room for the output that a pending space or CR adds. */
const PENDING_OUTPUT_OCTETS = 32;

const HEX_DIGITS = Buffer.from('0123456789ABCDEF');

export function* encodeQuotedPrintable(chunks: Iterable<Uint8Array>): Generator<Uint8Array> {
  const encoder = new Encoder();
  for (const chunk of chunks) {
    const bytes = encoder.encode(chunk);
    if (bytes.length > 0) yield bytes;
  }
  const last = encoder.finish();
  if (last.length > 0) yield last;
}

class Encoder {
  #out = Buffer.alloc(0);
  #length = 0;
  #column = 0;
  #pendingSpace = 0; // A pending space or tab, whose encoding depends on what follows; 0 if none.
  #hasPendingCr = false;

  encode(chunk: Uint8Array): Buffer {
    // Worst case: three characters per octet, a three-character soft break per 25 octets, and any pending output.
    this.#out = Buffer.allocUnsafe(chunk.length * 3 + Math.ceil(chunk.length / 8) + PENDING_OUTPUT_OCTETS);
    this.#length = 0;
    for (let i = 0; i < chunk.length; i += 1) this.#consume(chunk[i]!);
    return this.#out.subarray(0, this.#length);
  }

  finish(): Buffer {
    this.#out = Buffer.allocUnsafe(PENDING_OUTPUT_OCTETS);
    this.#length = 0;
    this.#flushSpace(this.#hasPendingCr ? 'literal' : 'encoded');
    if (this.#hasPendingCr) this.#writeEncoded(CR);
    return this.#out.subarray(0, this.#length);
  }

  #consume(octet: number): void {
    if (this.#hasPendingCr) {
      this.#hasPendingCr = false;
      if (octet === LF) {
        this.#flushSpace('encoded'); // RFC 2045 §6.7 (3): a line must not end with white space.
        this.#out[this.#length] = CR;
        this.#out[this.#length + 1] = LF;
        this.#length += 2;
        this.#column = 0;
        return;
      }
      this.#flushSpace('literal');
      this.#writeEncoded(CR);
    }
    if (octet === CR) {
      this.#hasPendingCr = true;
      return;
    }
    this.#flushSpace('literal');
    if (isSpace(octet)) this.#pendingSpace = octet;
    else if (octet <= SPACE || octet > TILDE || octet === EQUALS) this.#writeEncoded(octet);
    else this.#writeLiteral(octet);
  }

  #flushSpace(mode: 'literal' | 'encoded'): void {
    if (this.#pendingSpace === 0) return;
    const space = this.#pendingSpace;
    this.#pendingSpace = 0;
    if (mode === 'literal') this.#writeLiteral(space);
    else this.#writeEncoded(space);
  }

  #writeLiteral(octet: number): void {
    if (this.#column >= LINE_CHARACTERS) this.#writeSoftBreak();
    // No line may start with `From `, `.` or `--`.
    if (this.#column === 0 && (octet === CAPITAL_F || octet === DOT || octet === DASH)) {
      this.#writeEncoded(octet);
      return;
    }
    this.#out[this.#length] = octet;
    this.#length += 1;
    this.#column += 1;
  }

  #writeEncoded(octet: number): void {
    if (this.#column + 3 > LINE_CHARACTERS) this.#writeSoftBreak();
    this.#out[this.#length] = EQUALS;
    this.#out[this.#length + 1] = HEX_DIGITS[octet >> 4]!;
    this.#out[this.#length + 2] = HEX_DIGITS[octet & 15]!;
    this.#length += 3;
    this.#column += 3;
  }

  #writeSoftBreak(): void {
    this.#out[this.#length] = EQUALS;
    this.#out[this.#length + 1] = CR;
    this.#out[this.#length + 2] = LF;
    this.#length += 3;
    this.#column = 0;
  }
}

export function* decodeQuotedPrintable(chunks: Iterable<Uint8Array>): Generator<Uint8Array> {
  const decoder = new Decoder();
  for (const chunk of chunks) {
    const bytes = decoder.decode(chunk);
    if (bytes.length > 0) yield bytes;
  }
  const last = decoder.finish();
  if (last.length > 0) yield last;
}

/** Trailing white space is deleted (RFC 2045 §6.7 (3)), but a run longer than this is treated as content. */
const PENDING_SPACES_MAX = 1_000;
/** Room for an unfinished escape that turns out to be text. */
const PENDING_ESCAPE_OCTETS = 4;

class Decoder {
  #out = Buffer.alloc(0);
  #length = 0;
  #spaces: number[] = [];
  /** The position within `=XX` or a soft break: after `=`, after the first digit, or after white space or CR. */
  #state: 'text' | 'equals' | 'digit' | 'break' = 'text';
  #digit = 0;

  decode(chunk: Uint8Array): Buffer {
    this.#out = Buffer.allocUnsafe(chunk.length + this.#spaces.length + PENDING_ESCAPE_OCTETS);
    this.#length = 0;
    for (let i = 0; i < chunk.length; i += 1) {
      if (this.#state === 'text' && this.#spaces.length === 0) {
        i = this.#copyPlainRun(chunk, i);
        if (i === chunk.length) break;
      }
      const octet = chunk[i]!;
      if (this.#state === 'text') this.#consumeText(octet);
      else this.#consumeEscape(octet);
    }
    return this.#out.subarray(0, this.#length);
  }

  finish(): Buffer {
    this.#out = Buffer.allocUnsafe(PENDING_ESCAPE_OCTETS);
    this.#length = 0;
    if (this.#state === 'digit') {
      this.#put(EQUALS);
      this.#put(this.#digit);
    }
    return this.#out.subarray(0, this.#length); // A trailing `=` or trailing white space is dropped.
  }

  /** Copies literal text, and returns where it ends: before `=`, a line ending, or white space that may precede one. */
  #copyPlainRun(chunk: Uint8Array, start: number): number {
    const stop = Math.min(chunk.length, start + PENDING_SPACES_MAX); // Bounds the backward scan, which keeps the time linear.
    const out = this.#out;
    const shift = this.#length - start;
    let end = start;
    // Runs are too short for a native copy to pay off.
    while (end < stop) {
      const octet = chunk[end]!;
      if (octet === EQUALS || octet === CR || octet === LF) break;
      out[end + shift] = octet;
      end += 1;
    }
    while (end > start && isSpace(chunk[end - 1]!)) end -= 1;
    this.#length += end - start;
    return end;
  }

  #consumeText(octet: number): void {
    if (isSpace(octet) && this.#spaces.length < PENDING_SPACES_MAX) {
      this.#spaces.push(octet);
      return;
    }
    if (this.#spaces.length > 0) {
      if (octet !== CR && octet !== LF) for (const space of this.#spaces) this.#put(space);
      this.#spaces.length = 0;
    }
    if (octet === EQUALS) this.#state = 'equals';
    else this.#put(octet);
  }

  #consumeEscape(octet: number): void {
    if (this.#state === 'equals' && hexValue(octet) !== -1) {
      this.#state = 'digit';
      this.#digit = octet;
      return;
    }
    if (this.#state === 'digit') {
      this.#state = 'text';
      if (hexValue(octet) !== -1) {
        this.#put((hexValue(this.#digit) << 4) | hexValue(octet));
        return;
      }
      this.#put(EQUALS);
      this.#put(this.#digit);
    } else if (octet === LF) {
      this.#state = 'text';
      this.#spaces.length = 0;
      return;
    } else if ((octet === CR || isSpace(octet)) && this.#spaces.length < PENDING_SPACES_MAX) {
      this.#state = 'break';
      this.#spaces.push(octet);
      return;
    } else {
      this.#state = 'text';
      this.#put(EQUALS); // Not a soft break after all, so what followed is text.
    }
    this.#consumeText(octet);
  }

  #put(octet: number): void {
    this.#out[this.#length] = octet;
    this.#length += 1;
  }
}

const DIGIT_0 = 0x30;
const DIGIT_9 = 0x39;
const SMALL_A = 0x61;
const SMALL_F = 0x66;
const LOWER_CASE_BIT = 0x20;

/** -1 if the octet is not a hexadecimal digit. */
function hexValue(octet: number): number {
  if (octet >= DIGIT_0 && octet <= DIGIT_9) return octet - DIGIT_0;
  const lower = octet | LOWER_CASE_BIT;
  return lower >= SMALL_A && lower <= SMALL_F ? lower - SMALL_A + 10 : -1;
}

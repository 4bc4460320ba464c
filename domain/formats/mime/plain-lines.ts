/** Fast scanning of plain text that needs no special treatment in transport, which is nearly all mail. */
import { Buffer, isAscii } from 'node:buffer';

/** RFC 5322 §2.1.1, without CRLF. */
export const LINE_OCTETS_MAX = 998;

/** As a little-endian number. */
const CRLF = 0x0a0d;
const CR = 0x0d;
const LF = 0x0a;
const SPACE = 0x20;
const DOT = 0x2e;
const CAPITAL_F = 0x46;

export const toDataView = (chunk: Uint8Array): DataView =>
  new DataView(chunk.buffer, chunk.byteOffset, chunk.length);

/**
 * Skips whole lines of 7-bit text that end in CRLF. It stops at or before a line that is too long, begins with a dot or
 * `From `, ends in white space, or contains NUL, CR or LF.
 */
export function endOfPlainLines(view: DataView, start: number, length: number): number {
  let width = 0;
  let equalLines = 0;
  for (let line = start; ;) {
    const end = endOfPrintable(view, line, length);
    if (end + 2 > length || end - line > LINE_OCTETS_MAX || !hasPlainEnds(view, line, end)) return line;
    equalLines = end + 2 - line === width ? equalLines + 1 : 1;
    width = end + 2 - line;
    line = end + 2;
    if (equalLines < EQUAL_LINES_MIN || width < EQUAL_WIDTH_MIN) continue;
    line = endOfEqualLines(view, line, length, width);
    equalLines = 0;
  }
}

function hasPlainEnds(view: DataView, line: number, end: number): boolean {
  if (view.getUint16(end, true) !== CRLF) return false;
  const first = view.getUint8(line);
  if (first === DOT || (end > line && view.getUint8(end - 1) <= SPACE)) return false;
  return !(first === CAPITAL_F && end - line > 4 && view.getUint8(line + 4) === SPACE);
}

/** These thresholds keep the cost of a failed block scan small relative to the lines already scanned. */
const EQUAL_LINES_MIN = 4;
const EQUAL_WIDTH_MIN = 60;
const FIRST_BLOCK_LINES = 16;
const block = Buffer.allocUnsafeSlow(16 * 1024);
const blockView = toDataView(block);

/**
 * Skips plain lines of `width` octets, such as base64, in blocks of growing size. Each block is copied and its expected
 * line ends are blanked out, so that a native search finds any other CR or LF.
 */
function endOfEqualLines(view: DataView, start: number, length: number, width: number): number {
  let from = start;
  for (let lines = FIRST_BLOCK_LINES; ; lines *= 4) {
    const size = Math.min(lines, Math.floor(Math.min(length - from, block.length) / width)) * width;
    block.set(new Uint8Array(view.buffer, view.byteOffset + from, size));
    let end = 0;
    for (; end < size && hasPlainEnds(blockView, end, end + width - 2); end += width)
      blockView.setUint16(end + width - 2, 0x2020);
    const text = block.subarray(0, end);
    if (end === 0 || !isAscii(text) || text.includes(0) || text.includes(CR) || text.includes(LF))
      return from;
    from += end;
  }
}

/** The top bit of each of four octets. */
export const TOP_BITS = 0x80808080 | 0;

/** Skips the octets 32 to 127, eight at a time: any other has its top bit set, or gets it when 32 is subtracted. */
export function endOfPrintable(view: DataView, start: number, length: number): number {
  let end = start;
  for (; end + 8 <= length; end += 8) {
    const first = view.getInt32(end, true);
    const second = view.getInt32(end + 4, true);
    const inFirst = (first | (first - 0x20202020)) & TOP_BITS;
    const inSecond = (second | (second - 0x20202020)) & TOP_BITS;
    if (inFirst !== 0) return end + firstMarkedIndex(inFirst);
    if (inSecond !== 0) return end + 4 + firstMarkedIndex(inSecond);
  }
  while (end < length && view.getInt8(end) >= 0x20) end += 1;
  return end;
}

/** The index of the first octet whose top bit is set. A borrow can mark only later ones by mistake. */
const firstMarkedIndex = (marks: number): number => (31 - Math.clz32(marks & -marks)) >> 3;

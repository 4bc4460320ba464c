/** Finds content that would not pass through every relay unchanged (RFC 5321 §2.3.7 and §4.5.3.1.6, RFC 8551 §3.1.3). */
import { endOfPlainLines, endOfPrintable, LINE_OCTETS_MAX, toDataView } from './plain-lines.ts';

export interface TransportFindings {
  readonly sizeBytes: number;
  /** Octets above 127. */
  readonly highOctets: number;
  readonly hasNul: boolean;
  /** CR without LF, or LF without CR. */
  readonly hasBareLineEnd: boolean;
  readonly hasLongLine: boolean;
  /** A line that begins with `From `: some relays put `>` before it. */
  readonly hasFromLine: boolean;
  /** White space before a line end: OpenPGP text signatures do not cover it (RFC 3156 §5). */
  readonly hasTrailingSpace: boolean;
}

const CR = 0x0d;
const LF = 0x0a;
const TAB = 0x09;
const SPACE = 0x20;
const FROM = [0x46, 0x72, 0x6f, 0x6d, 0x20];

/** One pass that skips plain text in bulk (plain-lines.ts) and examines the rest octet by octet. */
export function inspectForTransport(chunks: Iterable<Uint8Array>): TransportFindings {
  let sizeBytes = 0;
  let highOctets = 0;
  let hasNul = false;
  let hasBareLineEnd = false;
  let hasLongLine = false;
  let hasFromLine = false;
  let hasTrailingSpace = false;
  let column = 0;
  let fromMatched = 0; // How many octets of `From ` the line has begun with.
  let last = 0;
  let beforeCr = 0; // The octet before the last CR.
  for (const chunk of chunks) {
    const { length } = chunk;
    const view = toDataView(chunk);
    sizeBytes += length;
    for (let i = 0; i < length; i += 1) {
      if (column === 0 && last !== CR) {
        i = endOfPlainLines(view, i, length);
        if (i === length) break;
      } else if (column >= FROM.length && last !== CR) {
        const end = endOfPrintable(view, i, length);
        if (end > i) {
          column += end - i;
          if (column > LINE_OCTETS_MAX) hasLongLine = true;
          last = chunk[end - 1]!;
          i = end;
          if (i === length) break;
        }
      }
      const octet = chunk[i]!;
      if (octet === LF) {
        if (last !== CR) hasBareLineEnd = true;
        const before = last === CR ? beforeCr : last;
        if (before === SPACE || before === TAB) hasTrailingSpace = true;
        column = 0;
        fromMatched = 0;
      } else {
        if (last === CR) hasBareLineEnd = true;
        if (octet === CR) beforeCr = last;
        else {
          if (octet > 0x7f) highOctets += 1;
          else if (octet === 0) hasNul = true;
          if (fromMatched === column && column < FROM.length && octet === FROM[column]) {
            fromMatched += 1;
            if (fromMatched === FROM.length) hasFromLine = true;
          }
          column += 1;
          if (column > LINE_OCTETS_MAX) hasLongLine = true;
        }
      }
      last = octet;
    }
  }
  if (last === CR) hasBareLineEnd = true;
  if (last === SPACE || last === TAB) hasTrailingSpace = true;
  return { sizeBytes, highOctets, hasNul, hasBareLineEnd, hasLongLine, hasFromLine, hasTrailingSpace };
}

/** 7bit data as defined by RFC 2045 §2.7: no 8-bit octets or NULs, short lines, and only CRLF line endings. */
export function isSevenBit(findings: TransportFindings): boolean {
  return findings.highOctets === 0 && !findings.hasNul && !findings.hasBareLineEnd && !findings.hasLongLine;
}

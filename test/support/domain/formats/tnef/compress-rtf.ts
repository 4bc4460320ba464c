/** Compresses rich text as Outlook does ([MS-OXRTFCP] §3.2), with back references into a 4 KiB window. */
import { Buffer } from 'node:buffer';
import { crc32 } from '#domain/formats/tnef/compressed-rtf.ts';

const WINDOW = 4096;
const FIRST_WORDS =
  '{\\rtf1\\ansi\\mac\\deff0\\deftab720{\\fonttbl;}{\\f0\\fnil \\froman \\fswiss \\fmodern \\fscript \\fdecor MS Sans SerifSymbolArialTimes New RomanCourier{\\colortbl\\red0\\green0\\blue0\r\n\\par \\pard\\plain\\f0\\fs20\\b\\i\\u\\tab\\tx';

export function compressRtf(rtf: Buffer): Buffer {
  const all = Buffer.concat([Buffer.from(FIRST_WORDS, 'latin1'), rtf]);
  const out: Buffer[] = [];
  let tokens: Buffer[] = [];
  let control = 0;
  const addToken = (token: Buffer, isReference: boolean): void => {
    if (isReference) control |= 1 << tokens.length;
    tokens.push(token);
    if (tokens.length === 8) flush();
  };
  const flush = (): void => {
    if (tokens.length > 0) out.push(Buffer.of(control), ...tokens);
    tokens = [];
    control = 0;
  };
  const reference = (from: number, length: number): Buffer => {
    const token = Buffer.alloc(2);
    token.writeUInt16BE(((from % WINDOW) << 4) | (length - 2));
    return token;
  };
  let at = FIRST_WORDS.length;
  while (at < all.length) {
    const best = longestBefore(all, at);
    if (best.length >= 2) addToken(reference(best.from, best.length), true);
    else addToken(all.subarray(at, at + 1), false);
    at += Math.max(1, best.length);
  }
  addToken(reference(at, 2), true); // The end marker: the position where the next byte would go.
  flush();
  const body = Buffer.concat(out);
  const head = Buffer.alloc(16);
  head.writeUInt32LE(body.length + 12, 0);
  head.writeUInt32LE(rtf.length, 4);
  head.writeUInt32LE(0x75465a4c, 8);
  head.writeUInt32LE(crc32(body), 12);
  return Buffer.concat([head, body]);
}

function longestBefore(all: Buffer, at: number): { from: number; length: number } {
  let best = { from: 0, length: 0 };
  for (let from = Math.max(0, at - WINDOW + 20); from < at; from += 1) {
    let length = 0;
    while (
      length < 17 &&
      at + length < all.length &&
      from + length < at &&
      all[from + length] === all[at + length]
    )
      length += 1;
    if (length > best.length) best = { from, length };
  }
  return best;
}

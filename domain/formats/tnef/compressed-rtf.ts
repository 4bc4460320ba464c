/**
 * Decompresses Outlook's compressed RTF ([MS-OXRTFCP]), which refers back into a 4 KiB window preloaded with common RTF
 * strings.
 */
import { Buffer } from 'node:buffer';
import { ByteCursor, TnefError } from './byte-cursor.ts';

const COMPRESSED = 0x75465a4c;
const UNCOMPRESSED = 0x414c454d;
const WINDOW_BYTES = 4096;
/** §3.1.1.1.3 */
const INITIAL_DICTIONARY = Buffer.from(
  '{\\rtf1\\ansi\\mac\\deff0\\deftab720{\\fonttbl;}{\\f0\\fnil \\froman \\fswiss \\fmodern \\fscript \\fdecor MS Sans SerifSymbolArialTimes New RomanCourier{\\colortbl\\red0\\green0\\blue0\r\n\\par \\pard\\plain\\f0\\fs20\\b\\i\\u\\tab\\tx',
  'latin1',
);

/**
 * Throws TnefError on invalid input, or if the result would exceed `bytesMax`: the data can expand eightfold. With
 * `onWrongChecksum`, a wrong checksum is only reported.
 */
export function decompressRtf(octets: Buffer, bytesMax: number, onWrongChecksum?: () => void): Buffer {
  const cursor = new ByteCursor(octets);
  cursor.u32(); // The compressed size, which programs calculate inconsistently.
  const rawBytes = cursor.u32();
  const kind = cursor.u32();
  const checksum = cursor.u32();
  const body = cursor.rest();
  if (rawBytes > bytesMax) throw new TnefError('its message body is too large');
  if (kind === UNCOMPRESSED) return body.subarray(0, rawBytes);
  if (kind !== COMPRESSED) throw new TnefError('its message body uses an unknown compression format');
  if (crc32(body) !== checksum) {
    if (!onWrongChecksum) throw new TnefError('its message body is corrupt');
    onWrongChecksum();
  }
  return expand(body, rawBytes);
}

function expand(body: Buffer, rawBytes: number): Buffer {
  const window = Buffer.alloc(WINDOW_BYTES);
  INITIAL_DICTIONARY.copy(window);
  const out = Buffer.alloc(rawBytes);
  let size = 0;
  let windowOffset = INITIAL_DICTIONARY.length;
  const put = (octet: number): void => {
    window[windowOffset] = octet;
    windowOffset = (windowOffset + 1) % WINDOW_BYTES;
    if (size < rawBytes) out[size++] = octet;
  };
  for (let next = 0; next < body.length && size < rawBytes;) {
    const control = body[next++]!;
    for (let bit = 0; bit < 8 && next < body.length; bit += 1) {
      if ((control & (1 << bit)) === 0) {
        put(body[next++]!);
        continue;
      }
      if (next + 2 > body.length) return out.subarray(0, size);
      const reference = body.readUInt16BE(next);
      next += 2;
      const from = reference >> 4;
      if (from === windowOffset) return out.subarray(0, size); // §3.1.1.2.3: the end marker.
      const length = (reference & 0xf) + 2;
      for (let i = 0; i < length; i += 1) put(window[(from + i) % WINDOW_BYTES]!);
    }
  }
  return out.subarray(0, size);
}

/** §3.1.3.2: CRC-32 with an initial value of 0 and no final inversion. */
export function crc32(octets: Uint8Array): number {
  let crc = 0;
  for (const octet of octets) crc = CRC_TABLE[(crc ^ octet) & 0xff]! ^ (crc >>> 8);
  return crc >>> 0;
}

const CRC_TABLE = Uint32Array.from({ length: 256 }, (_, i) => {
  let value = i;
  for (let bit = 0; bit < 8; bit += 1) value = value & 1 ? 0xedb88320 ^ (value >>> 1) : value >>> 1;
  return value;
});

/**
 * Unpacks WOFF 1.0 into the font file that it contains (W3C WOFF §3 to §5).
 *
 * It is used only for the fonts that ship with Sealgate, so an invalid file means a broken installation and throws.
 */
import { Buffer } from 'node:buffer';
import { inflateSync } from 'node:zlib';

const HEADER_BYTES = 44;
const ENTRY_BYTES = 20;
const SFNT_HEADER_BYTES = 12;
const SFNT_ENTRY_BYTES = 16;

/** `wOFF` */
const SIGNATURE = 0x774f4646;

interface FontTable {
  readonly tag: number;
  readonly checksum: number;
  readonly body: Buffer;
}

export function unpackWoff(woff: Buffer): Buffer {
  if (woff.readUInt32BE(0) !== SIGNATURE) throw new Error('not a WOFF file');
  const flavour = woff.readUInt32BE(4);
  const count = woff.readUInt16BE(12);
  const tables = Array.from({ length: count }, (_, index) =>
    readTable(woff, HEADER_BYTES + index * ENTRY_BYTES),
  );
  return writeTables(flavour, tables);
}

function readTable(woff: Buffer, entryStart: number): FontTable {
  const offset = woff.readUInt32BE(entryStart + 4);
  const packed = woff.subarray(offset, offset + woff.readUInt32BE(entryStart + 8));
  const sizeBytes = woff.readUInt32BE(entryStart + 12);
  const body = packed.length < sizeBytes ? inflateSync(packed) : packed;
  return { tag: woff.readUInt32BE(entryStart), checksum: woff.readUInt32BE(entryStart + 16), body };
}

/** OpenType, "Organization of an OpenType Font". Tables are aligned to four bytes. */
export function writeTables(flavour: number, tables: readonly FontTable[]): Buffer {
  const head = Buffer.alloc(SFNT_HEADER_BYTES + tables.length * SFNT_ENTRY_BYTES);
  const power = 2 ** Math.floor(Math.log2(tables.length));
  head.writeUInt32BE(flavour, 0);
  head.writeUInt16BE(tables.length, 4);
  head.writeUInt16BE(power * SFNT_ENTRY_BYTES, 6); // searchRange
  head.writeUInt16BE(Math.log2(power), 8); // entrySelector
  head.writeUInt16BE((tables.length - power) * SFNT_ENTRY_BYTES, 10); // rangeShift
  const chunks: Buffer[] = [head];
  let offset = head.length;
  tables.forEach(({ tag, checksum, body }, i) => {
    const entryStart = SFNT_HEADER_BYTES + i * SFNT_ENTRY_BYTES;
    head.writeUInt32BE(tag, entryStart);
    head.writeUInt32BE(checksum, entryStart + 4);
    head.writeUInt32BE(offset, entryStart + 8);
    head.writeUInt32BE(body.length, entryStart + 12);
    const padding = -body.length & 3;
    chunks.push(body, Buffer.alloc(padding));
    offset += body.length + padding;
  });
  return Buffer.concat(chunks);
}

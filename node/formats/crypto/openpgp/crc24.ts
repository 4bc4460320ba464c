/** The checksum of ASCII armour (RFC 9580 §6.1.1), kept in the upper three octets of a 32-bit integer. */

export const CRC_START = 0xb704ce << 8;

/** Entry `256 * n + octet` is the contribution of an octet that is followed by n others. */
const CRC_TABLE = Int32Array.from({ length: 8 * 256 }, (_, entry) => {
  let crc = entry << 24;
  for (let bits = 8 * (1 + (entry >> 8)); bits > 0; bits--)
    crc = crc < 0 ? (crc << 1) ^ 0x864cfb00 : crc << 1;
  return crc;
});

/** Continues a CRC, eight octets at a time. */
export function crc24(start: number, octets: Uint8Array): number {
  const table = CRC_TABLE;
  const view = new DataView(octets.buffer, octets.byteOffset, octets.length);
  let crc = start;
  let offset = 0;
  for (const last = octets.length - 8; offset <= last; offset += 8) {
    const high = crc ^ view.getInt32(offset);
    const low = view.getInt32(offset + 4);
    crc =
      table[0x700 + (high >>> 24)]! ^
      table[0x600 + ((high >>> 16) & 0xff)]! ^
      table[0x500 + ((high >>> 8) & 0xff)]! ^
      table[0x400 + (high & 0xff)]! ^
      table[0x300 + (low >>> 24)]! ^
      table[0x200 + ((low >>> 16) & 0xff)]! ^
      table[0x100 + ((low >>> 8) & 0xff)]! ^
      table[low & 0xff]!;
  }
  for (; offset < octets.length; offset++) crc = (crc << 8) ^ table[(crc >>> 24) ^ octets[offset]!]!;
  return crc;
}

export const encodeCrc24 = (crc: number): Buffer => Buffer.of(crc >> 24, crc >> 16, crc >> 8);

/**
 * CRC-32C (Castagnoli; RFC 3720 §12.1), the checksum of LevelDB's files, and LevelDB's masked form of it.
 *
 * Implemented with slicing-by-8, because node:zlib offers only the other polynomial.
 */
const POLYNOMIAL = 0x82f63b78;
const MASK = 0xa282ead8;

const TABLES = Array.from({ length: 8 }, () => new Int32Array(256));
for (let n = 0; n < 256; n++) {
  let crc = n;
  for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ POLYNOMIAL : crc >>> 1;
  TABLES[0]![n] = crc;
}
for (let k = 1; k < 8; k++) {
  for (let n = 0; n < 256; n++) {
    const previous = TABLES[k - 1]![n]!;
    TABLES[k]![n] = (previous >>> 8) ^ TABLES[0]![previous & 0xff]!;
  }
}
type Table = Int32Array;
const [T0, T1, T2, T3, T4, T5, T6, T7] = TABLES as [Table, Table, Table, Table, Table, Table, Table, Table];

/** The unsigned checksum of bytes [from, to). `initial` is the checksum of the preceding data. */
export function crc32c(bytes: Uint8Array, from = 0, to: number = bytes.length, initial = 0): number {
  let crc = ~initial;
  let offset = from;
  for (; offset + 8 <= to; offset += 8) {
    const low =
      crc ^
      (bytes[offset]! | (bytes[offset + 1]! << 8) | (bytes[offset + 2]! << 16) | (bytes[offset + 3]! << 24));
    crc =
      T7[low & 0xff]! ^
      T6[(low >>> 8) & 0xff]! ^
      T5[(low >>> 16) & 0xff]! ^
      T4[low >>> 24]! ^
      T3[bytes[offset + 4]!]! ^
      T2[bytes[offset + 5]!]! ^
      T1[bytes[offset + 6]!]! ^
      T0[bytes[offset + 7]!]!;
  }
  for (; offset < to; offset++) crc = T0[(crc ^ bytes[offset]!) & 0xff]! ^ (crc >>> 8);
  return ~crc >>> 0;
}

/** LevelDB stores CRCs masked, because a CRC over data that contains its own CRC is weak. */
export function maskedCrc32c(bytes: Uint8Array, from: number, to: number): number {
  const crc = crc32c(bytes, from, to);
  return (((crc >>> 15) | (crc << 17)) + MASK) >>> 0;
}

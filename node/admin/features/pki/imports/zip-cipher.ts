/**
 * Decrypts a ZIP entry: ZipCrypto (PKWARE's traditional encryption), as `zip -e` writes it, and WinZip AES (AE-1 and AE-2), as 7-Zip
 * and WinZip write it.
 *
 * Both check a password with only one or two bytes, so a wrong one may pass. AES then fails its authentication code. For
 * ZipCrypto, the caller must compare the CRC.
 */
import { createCipheriv, createHmac, pbkdf2 } from 'node:crypto';
import { promisify } from 'node:util';
import type { Entry } from 'yauzl';

export interface DecryptedEntry {
  /** Still compressed. */
  readonly bytes: Buffer;
  readonly compressionMethod: number;
  /** Null for AE-2, which has none. */
  readonly crc32: number | null;
}

const AES_METHOD = 99;
const AES_FIELD = 0x9901;
const HAS_DATA_DESCRIPTOR = 0x08;

/** Returns null if the password is wrong or the entry is damaged. */
export const decryptEntry = async (
  entry: Entry,
  raw: Buffer,
  password: Buffer,
): Promise<DecryptedEntry | null> =>
  entry.compressionMethod === AES_METHOD
    ? decryptAes(entry, raw, password)
    : decryptZipCrypto(entry, raw, password);

const AES_KEY_BYTES: Readonly<Record<number, number>> = { 1: 16, 2: 24, 3: 32 };
const PBKDF2_ITERATIONS = 1000;
const VERIFIER_BYTES = 2;
const MAC_BYTES = 10;
const BLOCK_BYTES = 16;

async function decryptAes(entry: Entry, raw: Buffer, password: Buffer): Promise<DecryptedEntry | null> {
  // Version (2 bytes), vendor (2), strength (1), compression method (2).
  const field = entry.extraFields.find(({ id }) => id === AES_FIELD)?.data;
  const keyBytes = field && field.length >= 7 ? AES_KEY_BYTES[field.readUInt8(4)] : undefined;
  if (!field || keyBytes === undefined) return null;
  const saltBytes = keyBytes / 2;
  const start = saltBytes + VERIFIER_BYTES;
  if (raw.length < start + MAC_BYTES) return null;
  const salt = raw.subarray(0, saltBytes);
  const keys = await promisify(pbkdf2)(
    password,
    salt,
    PBKDF2_ITERATIONS,
    2 * keyBytes + VERIFIER_BYTES,
    'sha1',
  );
  if (!keys.subarray(2 * keyBytes).equals(raw.subarray(saltBytes, start))) return null;
  const encrypted = raw.subarray(start, -MAC_BYTES);
  const mac = createHmac('sha1', keys.subarray(keyBytes, 2 * keyBytes))
    .update(encrypted)
    .digest();
  if (!mac.subarray(0, MAC_BYTES).equals(raw.subarray(-MAC_BYTES))) return null;
  // The counter is little-endian and starts at 1, which OpenSSL's CTR mode does not offer.
  const counters = Buffer.alloc(Math.ceil(encrypted.length / BLOCK_BYTES) * BLOCK_BYTES);
  for (let offset = 0; offset < counters.length; offset += BLOCK_BYTES)
    counters.writeUInt32LE(offset / BLOCK_BYTES + 1, offset);
  const bytes = createCipheriv(`aes-${keyBytes * 8}-ecb`, keys.subarray(0, keyBytes), null)
    .update(counters)
    .subarray(0, encrypted.length);
  for (let offset = 0; offset < bytes.length; offset++) bytes[offset]! ^= encrypted[offset]!;
  const crc32 = field.readUInt16LE(0) === 1 ? entry.crc32 : null;
  return { bytes, compressionMethod: field.readUInt16LE(5), crc32 };
}

const CRC_TABLE = Uint32Array.from({ length: 256 }, (_, byte) => {
  let value = byte;
  for (let bit = 0; bit < 8; bit++) value = value & 1 ? 0xedb88320 ^ (value >>> 1) : value >>> 1;
  return value;
});
const crcStep = (crc: number, byte: number): number => CRC_TABLE[(crc ^ byte) & 0xff]! ^ (crc >>> 8);
const HEADER_BYTES = 12;

function decryptZipCrypto(entry: Entry, raw: Buffer, password: Buffer): DecryptedEntry | null {
  let key0 = 0x12345678;
  let key1 = 0x23456789;
  let key2 = 0x34567890;
  const update = (byte: number): number => {
    key0 = crcStep(key0, byte);
    key1 = (Math.imul(key1 + (key0 & 0xff), 134775813) + 1) | 0;
    key2 = crcStep(key2, key1 >>> 24);
    return byte;
  };
  const decrypt = (byte: number): number => {
    const low = (key2 | 2) & 0xffff;
    return update((byte ^ (Math.imul(low, low ^ 1) >>> 8)) & 0xff);
  };
  for (const byte of password) update(byte);
  const header = Buffer.from(raw.subarray(0, HEADER_BYTES).map(decrypt));
  const { crc32, compressionMethod, generalPurposeBitFlag, lastModFileTime } = entry;
  // A program that streams its output does not know the CRC yet, and uses the time instead.
  const isStreamed = (generalPurposeBitFlag & HAS_DATA_DESCRIPTOR) !== 0;
  const checkByte = header[HEADER_BYTES - 1];
  if (checkByte !== crc32 >>> 24 && !(isStreamed && checkByte === lastModFileTime >>> 8)) return null;
  return { bytes: Buffer.from(raw.subarray(HEADER_BYTES).map(decrypt)), compressionMethod, crc32 };
}

/** The upper halves of the Western European code pages. */
const CODE_PAGES = [
  new TextDecoder('windows-1252').decode(Uint8Array.from({ length: 128 }, (_, index) => 128 + index)),
  'ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜø£Ø×ƒáíóúñÑªº¿®¬½¼¡«»░▒▓│┤ÁÂÀ©╣║╗╝¢¥┐└┴┬├─┼ãÃ╚╔╩╦╠═╬¤ðÐÊËÈıÍÎÏ┘┌█▄¦Ì▀ÓßÔÒõÕµþÞÚÛÙýÝ¯´\u00ad±‗¾¶§÷¸°¨·¹³²■\u00a0', // Code page 850.
];

/** The format does not specify an encoding for passwords. Linux and macOS use UTF-8, and Windows programs a code page. */
export function passwordEncodings(password: string): Buffer[] {
  if (/^[\x20-\x7e]*$/.test(password)) return [Buffer.from(password)];
  const composed = password.normalize('NFC');
  const legacy = CODE_PAGES.flatMap((upper) => {
    const encodeCharacter = (character: string): number => {
      if (character < '\x80') return character.charCodeAt(0);
      return upper.includes(character) ? 128 + upper.indexOf(character) : -1;
    };
    const codes = [...composed].map(encodeCharacter);
    return codes.includes(-1) ? [] : [Buffer.from(codes)];
  });
  return [...[...new Set([password, composed])].map((text) => Buffer.from(text)), ...legacy];
}

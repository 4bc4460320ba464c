/** The packet sequence of an OpenPGP message (RFC 9580 §4.2, §10.3). Nothing is verified or decrypted. */
import { Buffer } from 'node:buffer';
import { ByteReader, expectContent, tryParse } from './byte-reader.ts';

const MARKER = 10;
/** Public-key and symmetric-key encrypted session keys. */
const SESSION_KEYS: ReadonlySet<number> = new Set([1, 3]);
/** Encrypted data without and with integrity protection, and GnuPG's OCB packet. */
const ENCRYPTED_DATA: ReadonlySet<number> = new Set([9, 18, 20]);
/** Signature, one-pass signature, compressed data and literal data. */
const READABLE: ReadonlySet<number> = new Set([2, 4, 8, 11]);

/** True if the bytes are session keys followed by one packet of encrypted data, and nothing else. */
export function isEncryptedOpenPgp(chunks: Iterable<Uint8Array>): boolean {
  const read = (): boolean => {
    const reader = new ByteReader(chunks);
    let type = skipPacket(reader);
    if (type === MARKER) type = skipPacket(reader);
    expectContent(SESSION_KEYS.has(type));
    while (SESSION_KEYS.has(type)) type = skipPacket(reader);
    reader.expectEnd();
    return ENCRYPTED_DATA.has(type);
  };
  return tryParse(read) ?? false;
}

/** True if armoured data that starts with this base64 line can be read without a key. */
export function startsUnencrypted(line: string): boolean {
  if (!/^[A-Za-z0-9+/]{4,}={0,2}$/.test(line)) return false;
  const bytes = Buffer.from(line.slice(0, 8), 'base64');
  const [first = 0] = bytes;
  const header = packetType(first) === MARKER ? (bytes[5] ?? 0) : first;
  return header >= 0x80 && READABLE.has(packetType(header));
}

/** For the first armoured message in a text. `gpg --sign --armor` writes the same armour line as encryption does. */
export function isUnencryptedArmour(text: string): boolean {
  const [, ...lines] = text.slice(text.indexOf('-----BEGIN PGP MESSAGE-----')).split('\n');
  return startsUnencrypted(lines.find((line) => line.trim() !== '' && !line.includes(':'))?.trim() ?? '');
}

const packetType = (header: number): number => (header & 0x40 ? header & 0x3f : (header >> 2) & 0x0f);

/** Returns the type of the packet. */
function skipPacket(reader: ByteReader): number {
  const header = reader.readByte();
  expectContent(header >= 0x80);
  if ((header & 0x40) === 0) {
    // An indeterminate length would cover any text that follows.
    expectContent((header & 3) !== 3);
    reader.skip(reader.readInteger(1 << (header & 3)));
    return packetType(header);
  }
  // RFC 9580 §4.2.1: below 192 is a one-byte length, 192-223 two bytes, 224-254 partial, 255 five bytes.
  let first = reader.readByte();
  for (; first >= 224 && first < 255; first = reader.readByte()) reader.skip(2 ** (first & 0x1f));
  if (first < 192) reader.skip(first);
  else reader.skip(first === 255 ? reader.readInteger(4) : (first - 192) * 256 + reader.readByte() + 192);
  return packetType(header);
}

/** The packet sequence of an OpenPGP message (RFC 9580 §4.2, §10.3). Nothing is verified or decrypted. */
import { Buffer } from 'node:buffer';
import { ByteReader, expectContent, tryParse } from './byte-reader.ts';

/** The highest bit of a packet's first byte is always set. */
const HEADER_MIN = 0x80;
const NEW_FORMAT = 0x40;
const INDETERMINATE_LENGTH = 3;

const MARKER = 10;
/** Its header, and the text `PGP`. */
const MARKER_PACKET_BYTES = 5;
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
  const header = packetType(first) === MARKER ? (bytes[MARKER_PACKET_BYTES] ?? 0) : first;
  return header >= HEADER_MIN && READABLE.has(packetType(header));
}

/** For the first armoured message in a text. `gpg --sign --armor` writes the same armour line as encryption does. */
export function isUnencryptedArmour(text: string): boolean {
  const [, ...lines] = text.slice(text.indexOf('-----BEGIN PGP MESSAGE-----')).split('\n');
  return startsUnencrypted(lines.find((line) => line.trim() !== '' && !line.includes(':'))?.trim() ?? '');
}

const packetType = (header: number): number => (header & NEW_FORMAT ? header & 0x3f : (header >> 2) & 0x0f);

/** Returns the type of the packet. */
function skipPacket(reader: ByteReader): number {
  const header = reader.readByte();
  expectContent(header >= HEADER_MIN);
  if (header & NEW_FORMAT) skipBody(reader);
  else skipLegacyBody(reader, header);
  return packetType(header);
}

/** RFC 9580 §4.2.1: below 192 is a one-byte length, 192-223 two bytes, 224-254 partial, 255 five bytes. */
function skipBody(reader: ByteReader): void {
  let first = reader.readByte();
  while (first >= 224 && first < 255) {
    reader.skip(2 ** (first & 0x1f));
    first = reader.readByte();
  }
  if (first < 192) reader.skip(first);
  else if (first === 255) reader.skip(reader.readInteger(4));
  else reader.skip((first - 192) * 256 + reader.readByte() + 192);
}

/** RFC 9580 §4.2.2: the two lowest bits of the header select a length of one, two or four bytes. */
function skipLegacyBody(reader: ByteReader, header: number): void {
  const lengthType = header & 0b11;
  // An indeterminate length would cover any text that follows.
  expectContent(lengthType !== INDETERMINATE_LENGTH);
  reader.skip(reader.readInteger(1 << lengthType));
}

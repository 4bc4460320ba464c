/** Decodes content octets into integers, bit strings, times and text. Throws Asn1Error on invalid input. */
import { Asn1Error } from './asn1-error.ts';
import { TAG } from './tags.ts';

/** The largest legitimate integers are 16,384-bit RSA moduli. The limit prevents denial of service through bigint. */
const INTEGER_BYTES_MAX = 4096;

/** Two-digit years below 50 are in this century (RFC 5280 §4.1.2.5.1). */
const UTC_TIME_PIVOT = 50;

export function decodeInteger(content: Uint8Array): bigint {
  if (content.length === 0) throw new Asn1Error('malformed', 'empty INTEGER');
  if (content.length > INTEGER_BYTES_MAX) throw new Asn1Error('too-large', 'INTEGER');
  const hex = Buffer.from(content.buffer, content.byteOffset, content.length).toString('hex');
  return BigInt.asIntN(content.length * 8, BigInt(`0x${hex}`));
}

export function decodeNumber(content: Uint8Array): number {
  const value = decodeInteger(content);
  if (value > Number.MAX_SAFE_INTEGER || value < Number.MIN_SAFE_INTEGER) {
    throw new Asn1Error('too-large', 'INTEGER out of range');
  }
  return Number(value);
}

export function decodeBitString(content: Uint8Array): { unusedBits: number; bytes: Uint8Array } {
  const unusedBits = content[0];
  if (unusedBits === undefined || unusedBits > 7 || (unusedBits > 0 && content.length === 1)) {
    throw new Asn1Error('malformed', 'BIT STRING with an invalid number of unused bits');
  }
  return { unusedBits, bytes: content.subarray(1) };
}

/** Also accepts the zone offsets and missing seconds that old software writes. */
const UTC_TIME = /^(\d{2})(\d{2})(\d{2})(\d{2})(\d{2})(\d{2})?(?:Z|([+-])(\d{2})(\d{2}))$/;
const GENERALIZED_TIME =
  /^(\d{4})(\d{2})(\d{2})(\d{2})(\d{2})(\d{2})?(?:[.,]\d{1,9})?(?:Z|([+-])(\d{2})(\d{2}))$/;
const TIME_BYTES_MAX = 32;

export function decodeTime(tag: number, content: Uint8Array): number {
  const isTime = tag === TAG.utcTime || tag === TAG.generalizedTime;
  if (!isTime || content.length > TIME_BYTES_MAX) throw new Asn1Error('malformed', 'not a time');
  const pattern = tag === TAG.utcTime ? UTC_TIME : GENERALIZED_TIME;
  const match = pattern.exec(Buffer.from(content).toString('latin1'));
  if (match === null) throw new Asn1Error('malformed', 'not a time');
  const [encodedYear = 0, month = 0, day = 0, hour = 0, minute = 0] = match.slice(1, 6).map(Number);
  const second = Number(match[6] ?? 0);
  const year = tag === TAG.utcTime ? encodedYear + (encodedYear < UTC_TIME_PIVOT ? 2000 : 1900) : encodedYear;
  const date = new Date(0);
  date.setUTCFullYear(year, month - 1, day);
  if (date.getUTCMonth() !== month - 1 || date.getUTCDate() !== day) {
    throw new Asn1Error('malformed', 'no such day');
  }
  if (hour > 23 || minute > 59 || second > 60) throw new Asn1Error('malformed', 'invalid time of day');
  date.setUTCHours(hour, minute, second);
  const offsetMinutes = Number(match[8] ?? 0) * 60 + Number(match[9] ?? 0);
  return date.getTime() - (match[7] === '-' ? -offsetMinutes : offsetMinutes) * 60_000;
}

export function decodeString(tag: number, content: Uint8Array): string {
  const buffer = Buffer.from(content.buffer, content.byteOffset, content.length);
  switch (tag) {
    case TAG.utf8String:
      return decodeUtf8(buffer);
    case TAG.printableString:
    case TAG.ia5String:
    case TAG.visibleString:
    case TAG.t61String: // In practice always Latin-1.
      return buffer.toString('latin1');
    case TAG.bmpString:
      return decodeBigEndian(buffer, 2);
    case TAG.universalString:
      return decodeBigEndian(buffer, 4);
    default:
      throw new Asn1Error('malformed', 'not a character string');
  }
}

function decodeUtf8(content: Uint8Array): string {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(content);
  } catch {
    throw new Asn1Error('malformed', 'UTF8String is not UTF-8');
  }
}

function decodeBigEndian(content: Buffer, unitBytes: 2 | 4): string {
  if (content.length % unitBytes !== 0) throw new Asn1Error('malformed', 'truncated character');
  const characters: string[] = [];
  for (let i = 0; i < content.length; i += unitBytes) {
    const code = content.readUIntBE(i, unitBytes);
    if (code > 0x10ffff) throw new Asn1Error('malformed', 'invalid character');
    characters.push(unitBytes === 2 ? String.fromCharCode(code) : String.fromCodePoint(code));
  }
  return characters.join('');
}

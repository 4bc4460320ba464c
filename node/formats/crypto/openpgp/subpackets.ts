/** Reads and writes signature subpackets (RFC 9580 §5.2.3.7). */
import { fingerprintToKeyId } from './fingerprint.ts';
import { OpenPgpError } from './openpgp-error.ts';
import { decodeTwoOctetLength, LENGTH_LEAD } from './packets.ts';

export const SUBPACKET = {
  created: 2,
  signatureExpires: 3,
  exportable: 4,
  keyExpires: 9,
  preferredCiphers: 11,
  issuerKeyId: 16,
  notation: 20,
  preferredHashes: 21,
  preferredCompression: 22,
  primaryUserId: 25,
  keyFlags: 27,
  revocationReason: 29,
  features: 30,
  issuerFingerprint: 33,
  preferredAead: 39,
} as const;

const CRITICAL = 0x80; // A program that does not know the subpacket must reject the signature.

interface Subpacket {
  readonly type: number;
  readonly isCritical: boolean;
  readonly content: Buffer;
}

/** Parses the body of a version 4 or 6 signature packet. Throws `malformed`. */
export function parseSubpackets(body: Uint8Array): { hashed: Subpacket[]; unhashed: Subpacket[] } {
  const bytes = Buffer.from(body.buffer, body.byteOffset, body.length);
  const hashed = readArea(bytes, 4);
  return { hashed: hashed.subpackets, unhashed: readArea(bytes, hashed.end).subpackets };
}

function readArea(bytes: Buffer, start: number): { subpackets: Subpacket[]; end: number } {
  const lengthBytes = bytes[0] === 6 ? 4 : 2;
  if (start + lengthBytes > bytes.length) return { subpackets: [], end: bytes.length };
  const end = start + lengthBytes + bytes.readUIntBE(start, lengthBytes);
  const subpackets: Subpacket[] = [];
  for (let offset = start + lengthBytes; offset < end;) {
    const { next, ...subpacket } = readSubpacket(bytes, offset);
    subpackets.push(subpacket);
    offset = next;
  }
  return { subpackets, end };
}

function readSubpacket(bytes: Buffer, offset: number): Subpacket & { readonly next: number } {
  const first = bytes[offset] ?? 0;
  const octets = countSubpacketLengthOctets(first);
  if (offset + octets > bytes.length) throw new OpenPgpError('malformed', 'truncated signature subpacket');
  let length: number;
  if (octets === 1) length = first;
  else if (octets === 2) length = decodeTwoOctetLength(first, bytes[offset + 1] as number);
  else length = bytes.readUInt32BE(offset + 1);
  const start = offset + octets;
  if (length === 0 || start + length > bytes.length) {
    throw new OpenPgpError('malformed', 'invalid signature subpacket length');
  }
  const type = bytes[start] as number;
  return {
    type: type & ~CRITICAL,
    isCritical: (type & CRITICAL) !== 0,
    content: bytes.subarray(start + 1, start + length),
    next: start + length,
  };
}

/** Unlike a packet, a subpacket has no partial lengths. */
function countSubpacketLengthOctets(lead: number): 1 | 2 | 5 {
  if (lead < LENGTH_LEAD.twoOctets) return 1;
  return lead < LENGTH_LEAD.fiveOctets ? 2 : 5;
}

/** Key ids that a signature packet names as its issuer, in either subpacket area (§5.2.3.12, §5.2.3.35). */
export function readIssuerKeyIds(body: Uint8Array): string[] {
  if (body[0] === 3) return [Buffer.from(body.subarray(7, 15)).toString('hex')];
  const { hashed, unhashed } = parseSubpackets(body);
  return [...hashed, ...unhashed].flatMap(({ type, content }) => {
    if (type === SUBPACKET.issuerKeyId) return [content.toString('hex', 0, 8)];
    return type === SUBPACKET.issuerFingerprint ? [fingerprintToKeyId(content.toString('hex', 1))] : [];
  });
}

export function subpacket(type: number, content: Uint8Array, { isCritical = false } = {}): Buffer {
  const length = content.length + 1;
  const isShort = length < LENGTH_LEAD.twoOctets;
  const head = isShort ? Buffer.of(length) : Buffer.of(LENGTH_LEAD.fiveOctets, 0, 0, 0, 0);
  if (!isShort) head.writeUInt32BE(length, 1);
  return Buffer.concat([head, Buffer.from([isCritical ? type | CRITICAL : type]), content]);
}

/** A subpacket area with its length: in two octets, four in version 6. */
export function subpacketArea(version: number, ...subpackets: readonly Uint8Array[]): Buffer {
  const content = Buffer.concat(subpackets);
  const length = Buffer.alloc(version === 6 ? 4 : 2);
  length.writeUIntBE(content.length, 0, length.length);
  return Buffer.concat([length, content]);
}

/** A time or lifetime as four octets of seconds. */
export function encodeSeconds(ms: number): Buffer {
  const octets = Buffer.alloc(4);
  octets.writeUInt32BE(Math.floor(ms / 1000));
  return octets;
}

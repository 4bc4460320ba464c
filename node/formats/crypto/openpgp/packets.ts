/**
 * Parses OpenPGP packet headers (RFC 9580 §4.2) to locate packets without reading their bodies.
 *
 * This is cheap enough to count, split and reject untrusted input before the library sees it. Throws `malformed`.
 */
import { totalByteLength } from '#domain/formats/mime/text.ts';
import { OpenPgpError } from './openpgp-error.ts';

export const TAG = {
  pkesk: 1,
  signature: 2,
  skesk: 3,
  onePassSignature: 4,
  secretKey: 5,
  publicKey: 6,
  secretSubkey: 7,
  compressed: 8,
  symmetricallyEncrypted: 9,
  marker: 10,
  literal: 11,
  userId: 13,
  publicSubkey: 14,
  userAttribute: 17,
  seipd: 18,
  /** The hash at the end of SEIPDv1. */
  mdc: 19,
  aeadEncrypted: 20,
  padding: 21,
} as const;

/** The lowest first octet of each form of a length in the new format (§4.2.1). Lower ones are the length itself. */
export const LENGTH_LEAD = { twoOctets: 192, partial: 224, fiveOctets: 255 } as const;

export const isPartialLength = (lead: number): boolean =>
  lead >= LENGTH_LEAD.partial && lead < LENGTH_LEAD.fiveOctets;

export const decodePartialLength = (lead: number): number => 2 ** (lead & 0x1f);

export const decodeTwoOctetLength = (lead: number, second: number): number =>
  ((lead - LENGTH_LEAD.twoOctets) << 8) + second + LENGTH_LEAD.twoOctets;

/** The size of a length in the new format that starts with `lead`. */
export function countLengthOctets(lead: number): 1 | 2 | 5 {
  if (lead < LENGTH_LEAD.twoOctets || isPartialLength(lead)) return 1;
  return lead < LENGTH_LEAD.partial ? 2 : 5;
}

interface PacketRange {
  readonly tag: number;
  /** First octet of the header. */
  readonly start: number;
  /** First octet of the body. */
  readonly bodyStart: number;
  /** After the last octet. */
  readonly end: number;
}

export function* scanPackets(bytes: Uint8Array): Generator<PacketRange> {
  let start = 0;
  while (start < bytes.length) {
    const packet = readPacketAt(bytes, start);
    yield packet;
    start = packet.end;
  }
}

function readPacketAt(bytes: Uint8Array, start: number): PacketRange {
  const first = bytes[start] as number;
  if ((first & 0x80) === 0) throw new OpenPgpError('malformed', 'not an OpenPGP packet');
  const span =
    first & 0x40 ? readNewFormatPacket(bytes, start, first & 0x3f) : readOldFormatPacket(bytes, start, first);
  if (span.end > bytes.length || span.bodyStart > bytes.length) {
    throw new OpenPgpError('malformed', 'packet longer than the message');
  }
  return span;
}

/** RFC 9580 §4.2.2, legacy format. */
function readOldFormatPacket(bytes: Uint8Array, start: number, first: number): PacketRange {
  const tag = (first >> 2) & 0x0f;
  const lengthType = first & 3;
  if (lengthType === 3) return { tag, start, bodyStart: start + 1, end: bytes.length };
  const octets = 1 << lengthType;
  const bodyStart = start + 1 + octets;
  return { tag, start, bodyStart, end: bodyStart + readUint(bytes, start + 1, octets) };
}

/** RFC 9580 §4.2.1; a body in partial lengths is followed to its end. */
function readNewFormatPacket(bytes: Uint8Array, start: number, tag: number): PacketRange {
  let offset = start + 1;
  let bodyStart = -1;
  for (;;) {
    const first = bytes[offset];
    if (first === undefined) throw new OpenPgpError('malformed', 'truncated packet header');
    const isPartial = isPartialLength(first);
    const octets = countLengthOctets(first);
    let length: number;
    if (isPartial) length = decodePartialLength(first);
    else if (octets === 1) length = first;
    else if (octets === 2) length = decodeTwoOctetLength(first, readUint(bytes, offset + 1, 1));
    else length = readUint(bytes, offset + 1, 4);
    if (bodyStart < 0) bodyStart = offset + octets;
    offset += octets + length;
    if (!isPartial) return { tag, start, bodyStart, end: offset };
    if (offset > bytes.length) throw new OpenPgpError('malformed', 'packet longer than the message');
  }
}

function readUint(bytes: Uint8Array, offset: number, octets: number): number {
  let value = 0;
  for (let i = 0; i < octets; i++) {
    const octet = bytes[offset + i];
    if (octet === undefined) throw new OpenPgpError('malformed', 'truncated packet header');
    value = value * 256 + octet;
  }
  return value;
}

/** A header in the new format with a five-octet length, which is valid for any size. */
export function packetHeader(tag: number, bodyBytes: number): Buffer {
  const head = Buffer.of(0xc0 | tag, 0xff, 0, 0, 0, 0);
  head.writeUInt32BE(bodyBytes, 2);
  return head;
}

export const packet = (tag: number, ...body: Uint8Array[]): Buffer =>
  Buffer.concat([packetHeader(tag, totalByteLength(body)), ...body]);

/** RFC 9580 §3.2: bit count, then the octets without leading zeros. */
export function encodeMpi(octets: Uint8Array): Buffer {
  const first = octets.findIndex((octet) => octet !== 0);
  const value = first < 0 ? octets.subarray(octets.length) : octets.subarray(first);
  const bits = value.length === 0 ? 0 : value.length * 8 - Math.clz32(value[0] as number) + 24;
  return Buffer.concat([Buffer.from([bits >> 8, bits & 0xff]), value]);
}

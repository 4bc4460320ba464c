/**
 * Object identifiers: dotted text to content octets and back (X.690 §8.19).
 */
import { Asn1Error } from './asn1-error.ts';
import { OID } from './oid-table.ts';

/** Content octets; the longest identifiers in use have fewer than 20. */
const OID_BYTES_MAX = 64;

const encodedByOid = new Map<string, Uint8Array>(
  Object.values(OID).map((dotted) => [dotted, encode(dotted)]),
);

/** Encodes one of our own object identifiers, so invalid text is a programming error. */
export function encodeOid(dotted: string): Uint8Array {
  return encodedByOid.get(dotted) ?? encode(dotted);
}

function encode(dotted: string): Uint8Array {
  const arcs = dotted.split('.').map((arc) => {
    if (!/^\d+$/.test(arc)) throw new TypeError(`not an object identifier: ${dotted}`);
    return BigInt(arc);
  });
  const [first, second, ...others] = arcs;
  if (first === undefined || second === undefined || first > 2n || (first < 2n && second > 39n)) {
    throw new TypeError(`not an object identifier: ${dotted}`);
  }
  return Uint8Array.from([first * 40n + second, ...others].flatMap(base128));
}

function base128(arc: bigint): number[] {
  const digits = [Number(arc & 0x7fn)];
  for (let rest = arc >> 7n; rest > 0n; rest >>= 7n) digits.unshift(Number(rest & 0x7fn) | 0x80);
  return digits;
}

const toBinaryString = (octets: Uint8Array): string => Reflect.apply(String.fromCharCode, null, octets);
const oidByEncoding = new Map([...encodedByOid].map(([dotted, octets]) => [toBinaryString(octets), dotted]));

/** Dotted text of content octets. Throws Asn1Error. */
export function decodeOid(content: Uint8Array): string {
  if (content.length === 0 || content.length > OID_BYTES_MAX || (content.at(-1) as number) >= 0x80) {
    throw new Asn1Error('malformed', 'invalid object identifier length');
  }
  return oidByEncoding.get(toBinaryString(content)) ?? decode(content);
}

function decode(content: Uint8Array): string {
  const arcs: (number | bigint)[] = [];
  let arc = 0;
  let bigArc: bigint | null = null; // Arcs beyond 2^53 exist (UUIDs under 2.25).
  let isMidArc = false;
  for (const byte of content) {
    if (!isMidArc && byte === 0x80) throw new Asn1Error('malformed', 'object identifier with leading zero');
    isMidArc = byte >= 0x80;
    // Switch to bigint well before the arc could exceed the safe integer range.
    if (bigArc === null && arc > 0x3f_ffff_ffff) bigArc = BigInt(arc);
    if (bigArc === null) arc = arc * 128 + (byte & 0x7f);
    else bigArc = (bigArc << 7n) | BigInt(byte & 0x7f);
    if (isMidArc) continue;
    arcs.push(bigArc ?? arc);
    arc = 0;
    bigArc = null;
  }
  const head = arcs[0] as number | bigint;
  // The first two arcs share one number, 40 * root + second, and the root is at most 2.
  const root = Math.min(2, Math.floor(Number(head) / 40));
  const second = typeof head === 'bigint' ? head - 80n : head - root * 40;
  return [root, second, ...arcs.slice(1)].join('.');
}

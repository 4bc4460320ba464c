/**
 * Private keys on elliptic curves as GnuPG 2.1.5 and others wrote them: the secret number with zero octets in front, which
 * RFC 9580 §3.2 forbids and openpgp.js refuses ("Error reading MPIs"). The number is the same without them.
 */
import { enums } from 'openpgp';
import { packetsOf, packet as packetWith, TAG } from '#node/formats/crypto/openpgp/packets.ts';
import type { EcParams, SecretPacket } from './openpgp-packet.ts';

const CURVE_ALGORITHMS: readonly number[] = [enums.publicKey.ecdsa, enums.publicKey.ecdh];
const WIDEST_CURVE = 'nistP521'; // Its numbers have 66 octets: more than any other with zeros in front.

/** Of a transferable secret key, the packets that are not locked; the others are opened by `openPadded`. */
export function withoutPadding(secretKey: Uint8Array): Uint8Array {
  const pieces: Uint8Array[] = [];
  for (const { tag, start, body, end } of packetsOf(secretKey)) {
    const isSecret = tag === TAG.secretKey || tag === TAG.secretSubkey;
    const content = isSecret ? unpaddedBody(Buffer.from(secretKey.subarray(body, end))) : null;
    pieces.push(content ? packetWith(tag, content) : secretKey.subarray(start, end));
  }
  return Buffer.concat(pieces);
}

/** RFC 9580 §5.5.3, version 4. Null where nothing has to be changed. */
function unpaddedBody(body: Buffer): Buffer | null {
  const algorithm = body[5] ?? 0;
  if (body[0] !== 4 || !CURVE_ALGORITHMS.includes(algorithm)) return null;
  let at = 6 + 1 + (body[6] ?? 0); // The curve.
  if (at + 2 > body.length) return null;
  at += 2 + ((body.readUInt16BE(at) + 7) >> 3); // The public point.
  if (algorithm === enums.publicKey.ecdh) at += 1 + (body[at] ?? 0);
  if (body[at] !== 0) return null; // Locked.
  const number = body.subarray(at + 3, -2);
  const first = number.findIndex((octet) => octet !== 0);
  if (first <= 0) return null;
  const digits = number.subarray(first);
  const secret = Buffer.concat([Buffer.alloc(2), digits]);
  secret.writeUInt16BE(digits.length * 8 - Math.clz32(digits[0] as number) + 24);
  const checksum = Buffer.alloc(2);
  checksum.writeUInt16BE(secret.reduce((sum, octet) => (sum + octet) & 0xffff, 0));
  return Buffer.concat([body.subarray(0, at + 1), secret, checksum]);
}

export type LockedPacket = SecretPacket & { decrypt(passphrase: string): Promise<void> };

/** Whether it was opened, and its number then refused. */
export const isPadded = (error: Error, { algorithm }: SecretPacket): boolean =>
  error.message === 'Error reading MPIs' && CURVE_ALGORITHMS.includes(algorithm);

/** Opens such a packet. Rejects as `decrypt` does. */
export async function openPadded(packet: LockedPacket, passphrase: string): Promise<void> {
  const shown = packet as unknown as { publicParams: EcParams; privateParams: { d: Uint8Array } };
  const { publicParams } = shown;
  const octets = (publicParams.Q.length - 1) / 2; // An uncompressed point: 04, x, y.
  // The library takes the length of the number from the curve, and fills it up with zeros.
  shown.publicParams = { ...publicParams, oid: WIDEST_CURVE as never };
  try {
    await packet.decrypt(passphrase);
  } finally {
    shown.publicParams = publicParams;
  }
  const { d } = shown.privateParams;
  if (d.subarray(0, -octets).some((octet) => octet !== 0)) throw new Error('Error reading MPIs');
  shown.privateParams = { d: d.slice(-octets) };
}

/**
 * GnuPG 2.1.5 and others wrote elliptic-curve secret scalars with leading zero octets, which RFC 9580 §3.2 forbids and
 * openpgp.js rejects ("Error reading MPIs"). Removing them does not change the value.
 */

import { enums } from 'openpgp';
import { packet as encodePacket, scanPackets, TAG } from '#node/formats/crypto/openpgp/packets.ts';
import type { EcParams, SecretPacket } from './openpgp-packet.ts';

const CURVE_ALGORITHMS: readonly number[] = [enums.publicKey.ecdsa, enums.publicKey.ecdh];
const WIDEST_CURVE = 'nistP521'; // Its 66-octet scalars are longer than any other curve's padded ones.

/** Removes the padding from the unlocked packets of a transferable secret key. `unlockPacket` handles locked ones. */
export function stripPadding(secretKey: Uint8Array): Uint8Array {
  const chunks: Uint8Array[] = [];
  for (const { tag, start, bodyStart, end } of scanPackets(secretKey)) {
    const isSecret = tag === TAG.secretKey || tag === TAG.secretSubkey;
    const content = isSecret ? stripScalarPadding(Buffer.from(secretKey.subarray(bodyStart, end))) : null;
    chunks.push(content ? encodePacket(tag, content) : secretKey.subarray(start, end));
  }
  return Buffer.concat(chunks);
}

/** RFC 9580 §5.5.3, version 4. Returns null if nothing needs to change. */
function stripScalarPadding(body: Buffer): Buffer | null {
  // Layout: version (1) | creation time (4) | algorithm (1) | curve OID | public point | KDF (ECDH only) |
  // S2K usage (1) | scalar | checksum (2).
  const algorithm = body[5] ?? 0;
  if (body[0] !== 4 || !CURVE_ALGORITHMS.includes(algorithm)) return null;
  let offset = 6 + 1 + (body[6] ?? 0); // The curve.
  if (offset + 2 > body.length) return null;
  offset += 2 + ((body.readUInt16BE(offset) + 7) >> 3); // The public point.
  if (algorithm === enums.publicKey.ecdh) offset += 1 + (body[offset] ?? 0);
  if (body[offset] !== 0) return null; // Locked.
  const scalar = body.subarray(offset + 3, -2);
  const first = scalar.findIndex((octet) => octet !== 0);
  if (first <= 0) return null;
  const digits = scalar.subarray(first);
  const secret = Buffer.concat([Buffer.alloc(2), digits]);
  const leadingZeroBits = Math.clz32(digits[0] as number) - 24;
  secret.writeUInt16BE(digits.length * 8 - leadingZeroBits); // An MPI starts with its length in bits.
  const checksum = Buffer.alloc(2);
  checksum.writeUInt16BE(secret.reduce((sum, octet) => (sum + octet) & 0xffff, 0));
  return Buffer.concat([body.subarray(0, offset + 1), secret, checksum]);
}

export type LockedPacket = SecretPacket & { decrypt(passphrase: string): Promise<void> };

/** Like the packet's own `decrypt`, but accepts a padded scalar. */
export function unlockPacket(packet: LockedPacket, passphrase: string): Promise<void> {
  return packet.decrypt(passphrase).catch((error: Error) => {
    if (!isPadded(error, packet)) throw error;
    return decryptPaddedPacket(packet, passphrase);
  });
}

/** Whether the packet was decrypted but its scalar then rejected. */
const isPadded = (error: Error, { algorithm }: SecretPacket): boolean =>
  error.message === 'Error reading MPIs' && CURVE_ALGORITHMS.includes(algorithm);

/** Decrypts a packet with a padded scalar. Rejects like `decrypt`. */
async function decryptPaddedPacket(packet: LockedPacket, passphrase: string): Promise<void> {
  const internals = packet as unknown as { publicParams: EcParams; privateParams: { d: Uint8Array } };
  const { publicParams } = internals;
  const octets = (publicParams.Q.length - 1) / 2; // An uncompressed point: 04, x, y.
  // The library takes the scalar's length from the curve and pads it with zeros.
  internals.publicParams = { ...publicParams, oid: WIDEST_CURVE as never };
  try {
    await packet.decrypt(passphrase);
  } finally {
    internals.publicParams = publicParams;
  }
  const { d } = internals.privateParams;
  if (d.subarray(0, -octets).some((octet) => octet !== 0)) throw new Error('Error reading MPIs');
  internals.privateParams = { d: d.slice(-octets) };
}

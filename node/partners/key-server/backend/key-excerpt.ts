/**
 * The published form of one of our OpenPGP keys: the primary key, its subkeys, and selected user ids with their
 * signatures. Private addresses and those of unpublished domains are removed.
 */
import { addressKey } from '#domain/formats/address/address.ts';
import { listFingerprints } from '#node/formats/crypto/openpgp/fingerprint.ts';
import { scanPackets, TAG } from '#node/formats/crypto/openpgp/packets.ts';
import { parseUserIdAddress } from '#node/formats/crypto/openpgp/user-id-address.ts';
import type { PublishedKey } from '#node/partners/key-server/lookup/port.ts';

const KEY_REVOCATION = 0x20; // RFC 9580 §5.2.1.11
/** RFC 9580 §9.1: RSA, ElGamal and DSA, whose first MPI gives the key size. */
const ALGORITHMS_WITH_KEY_SIZE = new Set([1, 2, 3, 16, 17]);

/** `isPublic` receives an address as normalised by `addressKey`. Returns null if no user id is left. */
export function toPublishedKey(
  publicKey: Uint8Array,
  expiresAtMs: number | null,
  isPublic: (address: string) => boolean,
): PublishedKey | null {
  const publishedPackets: Uint8Array[] = [];
  const userIds: string[] = [];
  let isIncluded = true;
  let revoked = false;
  let primary: Uint8Array = new Uint8Array(0);
  for (const { tag, start, bodyStart, end } of scanPackets(publicKey)) {
    const content = publicKey.subarray(bodyStart, end);
    if (tag === TAG.publicKey) primary = content;
    if (tag === TAG.publicKey || tag === TAG.publicSubkey) isIncluded = true;
    // Photo ids are not needed for sending mail.
    if (tag === TAG.userAttribute) isIncluded = false;
    if (tag === TAG.userId) {
      const userId = Buffer.from(content).toString('utf8');
      const address = parseUserIdAddress(userId);
      isIncluded = address !== null && isPublic(addressKey(address));
      if (isIncluded) userIds.push(userId);
    }
    if (tag === TAG.signature && getSignatureType(content) === KEY_REVOCATION) revoked = true;
    if (isIncluded) publishedPackets.push(publicKey.subarray(start, end));
  }
  if (userIds.length === 0) return null;
  const fingerprints = listFingerprints(publicKey);
  return {
    fingerprints,
    userIds,
    ...parsePrimaryKey(primary),
    expiresAtMs,
    revoked,
    publicKey: Buffer.concat(publishedPackets),
  };
}

/** In version 3, a length octet precedes the signature type. */
function getSignatureType(signature: Uint8Array): number | undefined {
  const [version] = signature;
  return signature[version === 3 ? 2 : 1];
}

/** RFC 9580 §5.5.2: version, time, algorithm. Version 6 has a length before the key material. */
const KEY_OFFSETS = { version: 0, time: 1, algorithm: 5, material: 6, materialV6: 10 };

function parsePrimaryKey(primary: Uint8Array): Pick<PublishedKey, 'algorithm' | 'bits' | 'createdAtMs'> {
  const body = Buffer.from(primary.buffer, primary.byteOffset, primary.length);
  const algorithm = body[KEY_OFFSETS.algorithm] ?? 0;
  const materialOffset = body[KEY_OFFSETS.version] === 6 ? KEY_OFFSETS.materialV6 : KEY_OFFSETS.material;
  const bits = ALGORITHMS_WITH_KEY_SIZE.has(algorithm) ? body.readUInt16BE(materialOffset) : null;
  return { algorithm, bits, createdAtMs: body.readUInt32BE(KEY_OFFSETS.time) * 1000 };
}

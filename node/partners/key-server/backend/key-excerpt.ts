/**
 * What strangers get of an OpenPGP key of ours: the key, its subkeys, and chosen user ids with their signatures. A key may
 * name addresses that are nobody's business here: private ones, or those of a domain that is not published.
 */
import { addressKey } from '#domain/formats/address/address.ts';
import { fingerprintsOf } from '#node/formats/crypto/openpgp/fingerprint.ts';
import { packetsOf, TAG } from '#node/formats/crypto/openpgp/packets.ts';
import { addressOfUserId } from '#node/formats/crypto/openpgp/user-id-address.ts';
import type { PublishedKey } from '#node/partners/key-server/lookup/port.ts';

const KEY_REVOCATION = 0x20; // RFC 9580 §5.2.1.11
/** RFC 9580 §9.1: RSA, ElGamal and DSA, whose first number has the length of the key. */
const SIZED = new Set([1, 2, 3, 16, 17]);

/** `shows`: an address, as `addressKey` writes it. Null when no user id is left. */
export function excerptOf(
  publicKey: Uint8Array,
  expiresAtMs: number | null,
  shows: (address: string) => boolean,
): PublishedKey | null {
  const kept: Uint8Array[] = [];
  const userIds: string[] = [];
  let isKept = true;
  let revoked = false;
  let primary: Uint8Array = new Uint8Array(0);
  for (const { tag, start, body, end } of packetsOf(publicKey)) {
    const content = publicKey.subarray(body, end);
    if (tag === TAG.publicKey) primary = content;
    if (tag === TAG.publicKey || tag === TAG.publicSubkey) isKept = true;
    // A picture is of no use to who only wants to write.
    if (tag === TAG.userAttribute) isKept = false;
    if (tag === TAG.userId) {
      const userId = Buffer.from(content).toString('utf8');
      const address = addressOfUserId(userId);
      isKept = address !== null && shows(addressKey(address));
      if (isKept) userIds.push(userId);
    }
    // Version 3 has the length of what is signed first.
    if (tag === TAG.signature && content[content[0] === 3 ? 2 : 1] === KEY_REVOCATION) revoked = true;
    if (isKept) kept.push(publicKey.subarray(start, end));
  }
  if (userIds.length === 0) return null;
  const fingerprints = fingerprintsOf(publicKey);
  return { fingerprints, userIds, ...factsOf(primary), expiresAtMs, revoked, publicKey: Buffer.concat(kept) };
}

/** RFC 9580 §5.5.2: version, time, algorithm; version 6 has a length before the numbers. */
function factsOf(primary: Uint8Array): Pick<PublishedKey, 'algorithm' | 'bits' | 'createdAtMs'> {
  const body = Buffer.from(primary.buffer, primary.byteOffset, primary.length);
  const algorithm = body[5] ?? 0;
  const bits = SIZED.has(algorithm) ? body.readUInt16BE(body[0] === 6 ? 10 : 6) : null;
  return { algorithm, bits, createdAtMs: body.readUInt32BE(1) * 1000 };
}

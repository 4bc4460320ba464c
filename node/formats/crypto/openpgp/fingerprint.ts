/** Computes fingerprints and key ids (lower-case hex) from a public key packet's body, without the library (RFC 9580 §5.5.4). */
import { createHash } from 'node:crypto';
import { scanPackets, TAG } from './packets.ts';

const V4_KEY_PREFIX = 0x99;
const V6_KEY_PREFIX = 0x9b;
const V4_FINGERPRINT_CHARS = 40;
const KEY_ID_CHARS = 16;

export function computeFingerprint(body: Uint8Array): string {
  const length = Buffer.alloc(4);
  length.writeUInt32BE(body.length);
  const isV6 = body[0] === 6;
  return createHash(isV6 ? 'sha256' : 'sha1')
    .update(Buffer.from([isV6 ? V6_KEY_PREFIX : V4_KEY_PREFIX]))
    .update(isV6 ? length : length.subarray(2))
    .update(body)
    .digest('hex');
}

/** The fingerprints in a transferable public key: the primary key first, then the subkeys. */
export function listFingerprints(publicKey: Uint8Array): string[] {
  const parts = [...scanPackets(publicKey)].filter(
    ({ tag }) => tag === TAG.publicKey || tag === TAG.publicSubkey,
  );
  return parts.map(({ bodyStart, end }) => computeFingerprint(publicKey.subarray(bodyStart, end)));
}

/** The last eight octets of a version 4 fingerprint, or the first eight of version 6. */
export function fingerprintToKeyId(fingerprint: string): string {
  return fingerprint.length > V4_FINGERPRINT_CHARS
    ? fingerprint.slice(0, KEY_ID_CHARS)
    : fingerprint.slice(-KEY_ID_CHARS);
}

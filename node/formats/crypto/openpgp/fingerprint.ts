/** Fingerprints and key ids out of the body of a public key packet, without the library (RFC 9580 §5.5.4). Hex, lower case. */
import { createHash } from 'node:crypto';
import { packetsOf, TAG } from './packets.ts';

export function fingerprintOf(body: Uint8Array): string {
  const length = Buffer.alloc(4);
  length.writeUInt32BE(body.length);
  const isV6 = body[0] === 6;
  return createHash(isV6 ? 'sha256' : 'sha1')
    .update(Buffer.from([isV6 ? 0x9b : 0x99]))
    .update(isV6 ? length : length.subarray(2))
    .update(body)
    .digest('hex');
}

/** Of a transferable public key: of the primary key, then of the subkeys. */
export function fingerprintsOf(publicKey: Uint8Array): string[] {
  const parts = [...packetsOf(publicKey)].filter(
    ({ tag }) => tag === TAG.publicKey || tag === TAG.publicSubkey,
  );
  return parts.map(({ body, end }) => fingerprintOf(publicKey.subarray(body, end)));
}

/** The last octets of version 4, the first of version 6. */
export function keyIdOf(fingerprint: string): string {
  return fingerprint.length > 40 ? fingerprint.slice(0, 16) : fingerprint.slice(-16);
}

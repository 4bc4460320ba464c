/**
 * Drops from a key every signature that it did not make itself, without the library: a flooded key becomes small again
 * before anything looks at it in earnest. Whether the remaining ones are right is checked later.
 */
import { fingerprintOf, keyIdOf } from './fingerprint.ts';
import { packetsOf, TAG } from './packets.ts';
import { issuersOf } from './subpackets.ts';

export function withoutForeignSignatures(publicKey: Uint8Array): Uint8Array {
  const kept: Uint8Array[] = [];
  let own = '';
  for (const { tag, start, body, end } of packetsOf(publicKey)) {
    const content = publicKey.subarray(body, end);
    if (tag === TAG.publicKey) own = keyIdOf(fingerprintOf(content));
    // An image id is not shown anywhere, and its packet may be of any size.
    if (tag === TAG.userAttribute) continue;
    if (tag === TAG.signature && !issuersOf(content).includes(own)) continue;
    kept.push(publicKey.subarray(start, end));
  }
  return Buffer.concat(kept);
}

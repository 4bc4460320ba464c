/**
 * Exports our OpenPGP keys, passphrase-protected in a form that every GnuPG reads (RFC 9580 §3.7.2.1: iterated and salted,
 * AES-256 with a SHA-1 checksum; GnuPG 2.2 does not support AEAD here).
 */

import { encryptKey, type PrivateKey } from 'openpgp';
import { computeFingerprint } from '#node/formats/crypto/openpgp/fingerprint.ts';
import { scanPackets, TAG } from '#node/formats/crypto/openpgp/packets.ts';

/**
 * Returns the binary transferable secret key, merged with `publicKey`, which may have been extended and certified since
 * the secret was sealed. Keys whose secret is stored elsewhere stay public.
 */
export async function exportLockedOpenPgpKey(
  key: PrivateKey,
  publicKey: Uint8Array,
  passphrase: string,
): Promise<Uint8Array> {
  const locked = await encryptKey({ privateKey: key, passphrase, config: { aeadProtect: false } });
  const secrets = new Map<string, Uint8Array>();
  const octets = locked.write();
  const parts = [locked.keyPacket, ...locked.subkeys.map(({ keyPacket }) => keyPacket)];
  const secretPackets = [...scanPackets(octets)].filter(
    ({ tag }) => tag === TAG.secretKey || tag === TAG.secretSubkey,
  );
  for (const [index, { start, end }] of secretPackets.entries()) {
    secrets.set(parts[index]!.getFingerprint(), octets.subarray(start, end));
  }
  const packets = [...scanPackets(publicKey)].map(({ tag, start, bodyStart, end }) => {
    const isPart = tag === TAG.publicKey || tag === TAG.publicSubkey;
    const secret = isPart ? secrets.get(computeFingerprint(publicKey.subarray(bodyStart, end))) : undefined;
    return secret ?? publicKey.subarray(start, end);
  });
  return Buffer.concat(packets);
}

/**
 * An OpenPGP key of ours for another program: the secret key under a passphrase, as every GnuPG reads it (RFC 9580 §3.7.2.1:
 * iterated and salted, AES-256 with a SHA-1 checksum; GnuPG 2.2 knows no AEAD here).
 */
import { encryptKey, type PrivateKey } from 'openpgp';
import { fingerprintOf } from '#node/formats/crypto/openpgp/fingerprint.ts';
import { packetsOf, TAG } from '#node/formats/crypto/openpgp/packets.ts';

/**
 * Binary transferable secret key, with all that `publicKey` says: it was prolonged and certified since the secret was sealed.
 * Parts whose secret is elsewhere stay without one.
 */
export async function lockedOpenPgpKey(
  key: PrivateKey,
  publicKey: Uint8Array,
  passphrase: string,
): Promise<Uint8Array> {
  const locked = await encryptKey({ privateKey: key, passphrase, config: { aeadProtect: false } });
  const secrets = new Map<string, Uint8Array>();
  const octets = locked.write();
  const parts = [locked.keyPacket, ...locked.subkeys.map(({ keyPacket }) => keyPacket)];
  const places = [...packetsOf(octets)].filter(
    ({ tag }) => tag === TAG.secretKey || tag === TAG.secretSubkey,
  );
  for (const [index, { start, end }] of places.entries()) {
    secrets.set(parts[index]!.getFingerprint(), octets.subarray(start, end));
  }
  const whole = [...packetsOf(publicKey)].map(({ tag, start, body, end }) => {
    const isPart = tag === TAG.publicKey || tag === TAG.publicSubkey;
    const secret = isPart ? secrets.get(fingerprintOf(publicKey.subarray(body, end))) : undefined;
    return secret ?? publicKey.subarray(start, end);
  });
  return Buffer.concat(whole);
}

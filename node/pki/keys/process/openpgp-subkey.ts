/** Adds an encryption subkey. Earlier subkeys are kept, to decrypt old mail and mail from senders with an old copy of the key. */

import type { PrivateKey } from 'openpgp';
import { scanPackets, TAG } from '#node/formats/crypto/openpgp/packets.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import { unlockedPackets } from './openpgp-packet.ts';

const SUBKEY_RSA_BITS_MIN = 3072; // The size of new keys. An old RSA or DSA primary key may be shorter.

interface ExtendedKey {
  /** The unlocked transferable secret key with all subkeys. */
  readonly secretKey: Uint8Array;
  /** The new subkey's public packet and binding signature. */
  readonly subkey: Uint8Array;
}

/** Rejects with `no-such-key` if the primary secret key, which is needed to bind a subkey, is missing. */
export async function addOpenPgpSubkey(key: PrivateKey): Promise<ExtendedKey> {
  if (!unlockedPackets(key).some((packet) => packet === key.keyPacket))
    throw new KeysError('no-such-key', 'the secret of the primary key is kept elsewhere');
  const { bits } = key.keyPacket.getAlgorithmInfo();
  // The subkey has no expiry of its own, so it expires and is extended with the primary key.
  const rsaBits = Math.max(bits ?? 0, SUBKEY_RSA_BITS_MIN);
  const extended = await key.addSubkey({ rsaBits }).catch((error: Error) => {
    throw new KeysError('wrong-key-type', `no subkey for this key: ${error.message}`);
  });
  const octets = extended.toPublic().write();
  const last = [...scanPackets(octets)].findLast(({ tag }) => tag === TAG.publicSubkey);
  return { secretKey: extended.write(), subkey: octets.subarray(last?.start) };
}

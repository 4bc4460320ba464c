/** Adds a subkey to encrypt to. The earlier ones stay: they open old mail, and mail of partners who have an old copy. */
import type { PrivateKey } from 'openpgp';
import { packetsOf, TAG } from '#node/formats/crypto/openpgp/packets.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import { openPackets } from './openpgp-packet.ts';

const RSA_BITS_MIN = 3072; // As long as new keys are; an old RSA or DSA primary key may be shorter.

interface ExtendedKey {
  /** Open transferable secret key with all subkeys. */
  readonly secretKey: Uint8Array;
  /** The public packet of the new one, and the signature that binds it. */
  readonly subkey: Uint8Array;
}

/** `no-such-key` when the secret of the primary key is not here: only that can bind a subkey. */
export async function extendedOpenPgpKey(key: PrivateKey): Promise<ExtendedKey> {
  if (!openPackets(key).some((packet) => packet === key.keyPacket))
    throw new KeysError('no-such-key', 'the secret of the primary key is kept elsewhere');
  const { bits } = key.keyPacket.getAlgorithmInfo();
  // Without an end of its own: it ends with the primary key, and is prolonged with it.
  const rsaBits = Math.max(bits ?? 0, RSA_BITS_MIN);
  const extended = await key.addSubkey({ rsaBits }).catch((error: Error) => {
    throw new KeysError('wrong-key-type', `no subkey for this key: ${error.message}`);
  });
  const octets = extended.toPublic().write();
  const last = [...packetsOf(octets)].findLast(({ tag }) => tag === TAG.publicSubkey);
  return { secretKey: extended.write(), subkey: octets.subarray(last?.start) };
}

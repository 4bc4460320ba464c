/** Generates and imports OpenPGP keys, returning the unlocked transferable secret key (to be sealed) and the public key. */
import { enums, generateKey, type PrivateKey, readPrivateKey } from 'openpgp';
import { isArmoured, readArmour } from '#node/formats/crypto/openpgp/armour.ts';
import { OpenPgpError } from '#node/formats/crypto/openpgp/openpgp-error.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import { unlockedPackets } from './openpgp-packet.ts';
import { type LockedPacket, stripPadding, unlockPacket } from './openpgp-padding.ts';

const SECRET_KEY_BYTES_MAX = 1024 * 1024; // Enough for a key with many certifications, but not a flooded one.
const RSA_BITS_MIN = 1024; // Shorter keys are rejected, even for decryption.

export interface NewOpenPgpKey {
  readonly secretKey: Uint8Array;
  readonly publicKey: Uint8Array;
  readonly fingerprint: string;
  /** The fingerprints of the keys whose secret is in `secretKey`. */
  readonly secretParts: readonly string[];
}

/**
 * Generates a signing primary key and one encryption subkey (key separation). They are version 4, with the algorithm
 * ids of RFC 6637 and 4880bis, because GnuPG 2.2 knows no newer ones. SEIPDv2 is advertised for senders who support it.
 */
export async function generateOpenPgpKeyPair(request: {
  userId: { name: string; address?: string };
  algorithm: 'curve25519' | 'rsa3072' | 'rsa4096';
  certifiesOnly?: boolean;
  expiresInSeconds: number;
}): Promise<NewOpenPgpKey> {
  const kind =
    request.algorithm === 'curve25519'
      ? ({ type: 'ecc', curve: 'ed25519Legacy' } as const)
      : ({ type: 'rsa', rsaBits: Number(request.algorithm.slice('rsa'.length)) } as const);
  const { name, address } = request.userId;
  let privateKey: PrivateKey;
  try {
    ({ privateKey } = await generateKey({
      ...kind,
      userIDs: [{ name, ...(address === undefined ? {} : { email: address }) }],
      ...(request.certifiesOnly ? { subkeys: [] } : {}),
      keyExpirationTime: request.expiresInSeconds,
      format: 'object',
      config: { aeadProtect: true, preferredAEADAlgorithm: enums.aead.ocb },
    }));
  } catch (error) {
    throw new KeysError('malformed', `no key for this user id: ${(error as Error).message}`);
  }
  return toNewKey(privateKey);
}

/** Rejects with `wrong-password` unless the passphrase decrypts every secret packet. */
export async function importOpenPgpKey(secretKey: Uint8Array, passphrase: string): Promise<NewOpenPgpKey> {
  if (secretKey.length > SECRET_KEY_BYTES_MAX) throw new KeysError('malformed', 'the key is too large');
  const key = await readImported(secretKey);
  for (const packet of listLockedPackets(key)) {
    try {
      await unlockPacket(packet, passphrase);
    } catch (error) {
      const isWrongPassword = /passphrase/i.test((error as Error).message);
      throw new KeysError(isWrongPassword ? 'wrong-password' : 'malformed', (error as Error).message);
    }
  }
  const packets = unlockedPackets(key);
  if (packets.length === 0) throw new KeysError('malformed', 'the key holds no secret');
  for (const packet of packets) {
    const { bits = RSA_BITS_MIN } = packet.getAlgorithmInfo();
    if (bits < RSA_BITS_MIN) throw new KeysError('malformed', `a key of ${bits} bits is too short`);
    // A secret key whose public part was swapped would leak with its first signature (KOpenPGP, 2022).
    await packet.validate().catch(() => {
      throw new KeysError('malformed', 'the private and public parts of the key do not match');
    });
  }
  return toNewKey(key);
}

async function readImported(secretKey: Uint8Array): Promise<PrivateKey> {
  try {
    return await readOpenPgpSecret(stripPadding(isArmoured(secretKey) ? dearmour(secretKey) : secretKey));
  } catch (error) {
    if (!(error instanceof OpenPgpError)) throw error;
    throw new KeysError('malformed', error.message);
  }
}

/** The first private key of an armoured file. */
function dearmour(text: Uint8Array): Uint8Array {
  const block = readArmour(text).find(({ type }) => type === 'PRIVATE KEY BLOCK');
  if (block) return block.binary;
  throw new KeysError('malformed', 'no armoured private key found');
}

/** Parses a transferable secret key, locked or not. */
export async function readOpenPgpSecret(secretKey: Uint8Array): Promise<PrivateKey> {
  try {
    return await readPrivateKey({ binaryKey: Uint8Array.from(secretKey), config: { enforceGrammar: true } });
  } catch (error) {
    throw new KeysError('malformed', `not an OpenPGP secret key: ${(error as Error).message}`);
  }
}

function listLockedPackets(key: PrivateKey): LockedPacket[] {
  return [key.keyPacket, ...key.subkeys.map((subkey) => subkey.keyPacket)].filter(
    (packet) => 'decrypt' in packet && !packet.isDecrypted() && !packet.isMissingSecretKeyMaterial(),
  ) as unknown as LockedPacket[];
}

function toNewKey(key: PrivateKey): NewOpenPgpKey {
  return {
    secretKey: key.write(),
    publicKey: key.toPublic().write(),
    fingerprint: key.getFingerprint(),
    secretParts: unlockedPackets(key).map((packet) => packet.getFingerprint()),
  };
}

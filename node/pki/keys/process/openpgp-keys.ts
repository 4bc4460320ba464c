/** Generates and imports OpenPGP keys, returning the unlocked transferable secret key (to be sealed) and the public key. */
import { encryptKey, enums, generateKey, type PrivateKey, readPrivateKey } from 'openpgp';
import { isArmoured, readArmour } from '#node/formats/crypto/openpgp/armour.ts';
import { computeFingerprint } from '#node/formats/crypto/openpgp/fingerprint.ts';
import { OpenPgpError } from '#node/formats/crypto/openpgp/openpgp-error.ts';
import { packet as encodePacket, scanPackets, TAG } from '#node/formats/crypto/openpgp/packets.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import { type EcParams, type SecretPacket, unlockedPackets } from './openpgp-packet.ts';

// GnuPG 2.1.5 and others wrote elliptic-curve secret scalars with leading zero octets, which RFC 9580 §3.2 forbids and
// openpgp.js rejects ("Error reading MPIs"). Removing them does not change the value.

const CURVE_ALGORITHMS: readonly number[] = [enums.publicKey.ecdsa, enums.publicKey.ecdh];
const WIDEST_CURVE = 'nistP521'; // Its 66-octet scalars are longer than any other curve's padded ones.

/** Removes the padding from the unlocked packets of a transferable secret key. `decryptPaddedPacket` handles locked ones. */
function stripPadding(secretKey: Uint8Array): Uint8Array {
  const chunks: Uint8Array[] = [];
  for (const { tag, start, bodyStart, end } of scanPackets(secretKey)) {
    const isSecret = tag === TAG.secretKey || tag === TAG.secretSubkey;
    const content = isSecret ? stripScalarPadding(Buffer.from(secretKey.subarray(bodyStart, end))) : null;
    chunks.push(content ? encodePacket(tag, content) : secretKey.subarray(start, end));
  }
  return Buffer.concat(chunks);
}

/** RFC 9580 §5.5.3, version 4. Returns null if nothing needs to change. */
function stripScalarPadding(body: Buffer): Buffer | null {
  // Layout: version (1) | creation time (4) | algorithm (1) | curve OID | public point | KDF (ECDH only) |
  // S2K usage (1) | scalar | checksum (2).
  const algorithm = body[5] ?? 0;
  if (body[0] !== 4 || !CURVE_ALGORITHMS.includes(algorithm)) return null;
  let offset = 6 + 1 + (body[6] ?? 0); // The curve.
  if (offset + 2 > body.length) return null;
  offset += 2 + ((body.readUInt16BE(offset) + 7) >> 3); // The public point.
  if (algorithm === enums.publicKey.ecdh) offset += 1 + (body[offset] ?? 0);
  if (body[offset] !== 0) return null; // Locked.
  const scalar = body.subarray(offset + 3, -2);
  const first = scalar.findIndex((octet) => octet !== 0);
  if (first <= 0) return null;
  const digits = scalar.subarray(first);
  const secret = Buffer.concat([Buffer.alloc(2), digits]);
  const leadingZeroBits = Math.clz32(digits[0] as number) - 24;
  secret.writeUInt16BE(digits.length * 8 - leadingZeroBits); // An MPI starts with its length in bits.
  const checksum = Buffer.alloc(2);
  checksum.writeUInt16BE(secret.reduce((sum, octet) => (sum + octet) & 0xffff, 0));
  return Buffer.concat([body.subarray(0, offset + 1), secret, checksum]);
}

export type LockedPacket = SecretPacket & { decrypt(passphrase: string): Promise<void> };

/** Whether the packet was decrypted but its scalar then rejected. */
const isPadded = (error: Error, { algorithm }: SecretPacket): boolean =>
  error.message === 'Error reading MPIs' && CURVE_ALGORITHMS.includes(algorithm);

/** Decrypts a packet with a padded scalar. Rejects like `decrypt`. */
async function decryptPaddedPacket(packet: LockedPacket, passphrase: string): Promise<void> {
  const internals = packet as unknown as { publicParams: EcParams; privateParams: { d: Uint8Array } };
  const { publicParams } = internals;
  const octets = (publicParams.Q.length - 1) / 2; // An uncompressed point: 04, x, y.
  // The library takes the scalar's length from the curve and pads it with zeros.
  internals.publicParams = { ...publicParams, oid: WIDEST_CURVE as never };
  try {
    await packet.decrypt(passphrase);
  } finally {
    internals.publicParams = publicParams;
  }
  const { d } = internals.privateParams;
  if (d.subarray(0, -octets).some((octet) => octet !== 0)) throw new Error('Error reading MPIs');
  internals.privateParams = { d: d.slice(-octets) };
}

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
      : ({ type: 'rsa', rsaBits: Number(request.algorithm.slice(3)) } as const);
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
      await packet.decrypt(passphrase).catch((error: Error) => {
        if (!isPadded(error, packet)) throw error;
        return decryptPaddedPacket(packet, passphrase);
      });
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

// Export of our OpenPGP keys, passphrase-protected in a form that every GnuPG reads (RFC 9580 §3.7.2.1: iterated and
// salted, AES-256 with a SHA-1 checksum; GnuPG 2.2 does not support AEAD here).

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

// Adds an encryption subkey. Earlier subkeys are kept, to decrypt old mail and mail from senders with an old copy of the key.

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

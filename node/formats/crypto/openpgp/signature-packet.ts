/**
 * A signature packet whose value comes from the `keys` process: the private key never leaves it (RFC 9580 §5.2).
 *
 * Version 4 for version 4 keys, version 6 (salted) for version 6 keys.
 */
import { createHash, randomBytes } from 'node:crypto';
import { type AnyKeyPacket, enums } from 'openpgp';
import type { HashName, PrivateKeyOperations } from '../key-operations/port.ts';
import { type Source, toChunks } from './chunks.ts';
import { OpenPgpError } from './openpgp-error.ts';
import { packet, TAG } from './packets.ts';
import { encodeSeconds, SUBPACKET, subpacket, subpacketArea } from './subpackets.ts';

/** One of our keys, with access to its private key operations. */
export interface OpenPgpSigner {
  readonly keyId: string;
  /** Binary transferable public key. */
  readonly publicKey: Uint8Array;
  readonly keys: Pick<PrivateKeyOperations, 'openPgpSign'>;
}

/** A signing key chosen for one signature. */
export interface SigningContext {
  readonly signer: OpenPgpSigner;
  readonly packet: AnyKeyPacket;
  readonly hash: SigningHash;
  readonly atMs: number;
}

/**
 * Larger data is hashed here, so that only its digest goes through the socket. With smaller data, an RSA key can sign
 * in parallel with other keys.
 */
const PREHASH_THRESHOLD_BYTES = 256 * 1024;
/** These algorithms always sign the digest, so it can be computed here (RFC 9580 §5.2.3.3 ff.). */
const DIGEST_SIGNING_ALGORITHMS: ReadonlySet<number> = new Set([
  enums.publicKey.eddsaLegacy,
  enums.publicKey.ed25519,
  enums.publicKey.ed448,
]);
/** For ECDSA the `keys` process must hash the data itself, and a socket frame holds 64 MiB. */
const ECDSA_BYTES_MAX = 60 * 1024 * 1024;

export const HASHES = {
  sha256: { id: enums.hash.sha256, saltBytes: 16 },
  sha384: { id: enums.hash.sha384, saltBytes: 24 },
  sha512: { id: enums.hash.sha512, saltBytes: 32 },
} as const;
type SigningHash = keyof typeof HASHES;

/** A hash that matches the key's strength (RFC 9580 §5.2.3.3 ff.). Every program supports SHA-256. */
export function selectSigningHash(key: AnyKeyPacket): SigningHash {
  const { algorithm, curve } = key.getAlgorithmInfo();
  if (algorithm === 'ed448') return 'sha512';
  if (curve === 'nistP384' || curve === 'brainpoolP384r1') return 'sha384';
  if (curve === 'nistP521' || curve === 'brainpoolP512r1') return 'sha512';
  return 'sha256';
}

interface SignatureResult {
  /** The signature packet, with its header. */
  readonly packet: Buffer;
  /** Version 6 only. */
  readonly salt: Buffer;
  readonly dataBytes: number;
}

/**
 * `data` is hashed first and depends on the signature type (§5.2.4). `fields` are hashed subpackets in addition to time
 * and issuer.
 */
export async function makeSignature(
  context: SigningContext,
  kind: enums.signature,
  data: Source,
  fields: readonly Uint8Array[] = [],
): Promise<SignatureResult> {
  const { signer, packet: key, hash } = context;
  const isEcdsa = key.algorithm === enums.publicKey.ecdsa;
  const isV6 = key.version === 6;
  const salt = isV6 ? randomBytes(HASHES[hash].saltBytes) : Buffer.alloc(0);
  const hashed = encodeHashedFields(context, kind, fields);
  const trailer = encodeTrailer(key.version, hashed);
  const hasher = createHash(hash).update(salt);
  const unhashedBytesMax = isEcdsa ? ECDSA_BYTES_MAX : PREHASH_THRESHOLD_BYTES;
  // With -1, even empty data is hashed here.
  const sentBytesMax = DIGEST_SIGNING_ALGORITHMS.has(key.algorithm) ? -1 : unhashedBytesMax;
  const sent: Uint8Array[] = [];
  let dataBytes = 0;
  for (const chunk of toChunks(data)) {
    hasher.update(chunk);
    dataBytes += chunk.length;
    if (dataBytes <= sentBytesMax) sent.push(Buffer.from(chunk));
  }
  const prehashed = dataBytes > sentBytesMax;
  if (prehashed && isEcdsa) throw new OpenPgpError('too-large', 'too large for ECDSA');
  const digest = hasher.update(hashed).update(trailer).digest();
  const value = await signer.keys.openPgpSign({
    keyId: signer.keyId,
    fingerprint: key.getFingerprint(),
    hash: hash satisfies HashName,
    input: prehashed ? digest : Buffer.concat([salt, ...sent, hashed, trailer]),
    prehashed,
  });
  const issuer = subpacket(SUBPACKET.issuerKeyId, Buffer.from(key.getKeyID().toHex(), 'hex'));
  const unhashed = isV6 ? subpacketArea(6) : subpacketArea(4, issuer);
  const saltField = isV6 ? Buffer.concat([Buffer.from([salt.length]), salt]) : salt;
  const signature = packet(TAG.signature, hashed, unhashed, digest.subarray(0, 2), saltField, value);
  return { packet: signature, salt, dataBytes };
}

/** From the version to the end of the hashed subpackets (§5.2.3). */
function encodeHashedFields(
  { packet: key, hash, atMs }: SigningContext,
  kind: enums.signature,
  fields: readonly Uint8Array[],
): Buffer {
  const fingerprint = Buffer.concat([Buffer.from([key.version]), Buffer.from(key.getFingerprint(), 'hex')]);
  return Buffer.concat([
    Buffer.from([key.version, kind, key.algorithm, HASHES[hash].id]),
    subpacketArea(
      key.version,
      // Critical only where every program knows the subpacket: GnuPG 1 rejects the whole signature otherwise.
      subpacket(SUBPACKET.created, encodeSeconds(atMs), { isCritical: true }),
      subpacket(SUBPACKET.issuerFingerprint, fingerprint),
      ...fields,
    ),
  ]);
}

/** §5.2.4 */
function encodeTrailer(version: number, hashed: Buffer): Buffer {
  const trailer = Buffer.alloc(6);
  trailer[0] = version;
  trailer[1] = 0xff;
  trailer.writeUInt32BE(hashed.length, 2);
  return trailer;
}

/** A key packet as it is hashed for a signature (RFC 9580 §5.2.4). `version` is the signature's version. */
export function signedKeyOctets(version: number, body: Uint8Array): Buffer {
  return Buffer.concat([version === 6 ? lengthPrefix(0x9b, body, 4) : lengthPrefix(0x99, body, 2), body]);
}

export const signedUserIdOctets = (body: Uint8Array): Buffer =>
  Buffer.concat([lengthPrefix(0xb4, body, 4), body]);

function lengthPrefix(first: number, { length }: Uint8Array, octets: number): Buffer {
  const head = Buffer.alloc(1 + octets);
  head[0] = first;
  head.writeUIntBE(length, 1, octets);
  return head;
}

/**
 * Updates one of our keys with new self-signatures: extends its expiry, replaces its encryption subkey, or revokes it
 * (RFC 9580 §5.2.3.13, §5.2.1.12, §5.2.1.11).
 *
 * Partners can keep using an updated key, whereas they would have to verify a new one.
 */
import { enums, type Key } from 'openpgp';
import type { KeyRevocationReason } from '#domain/pki/keys/key-record.ts';
import { LENIENT_CONFIG } from './algorithms.ts';
import { computeFingerprint } from './fingerprint.ts';
import { parseKeyCached, validationTime } from './key-cache.ts';
import { joinParts, type KeyPart, packetBody, splitKeyParts, verifySelfSignature } from './key-parts.ts';
import { OpenPgpError } from './openpgp-error.ts';
import { TAG } from './packets.ts';
import {
  makeSignature,
  type OpenPgpSigner,
  type SigningContext,
  selectSigningHash,
  signedKeyOctets,
  signedUserIdOctets,
} from './signature-packet.ts';
import { encodeSeconds, parseSubpackets, SUBPACKET, subpacket } from './subpackets.ts';

/** Subpackets that belong to one signature and are not copied to its successor. */
const REPLACED_SUBPACKETS: readonly number[] = [
  SUBPACKET.created,
  SUBPACKET.signatureExpires,
  SUBPACKET.issuerKeyId,
  SUBPACKET.notation,
  SUBPACKET.issuerFingerprint,
];

/** RFC 9580 §5.2.3.31 */
const REASONS: Readonly<Record<KeyRevocationReason, number>> = {
  unspecified: 0,
  superseded: 1,
  compromised: 2,
  'owner-left': 3,
};

/** Sets the expiry of every part that has one. Parts that never expire are unchanged. */
export async function withExtendedExpiry(
  signer: OpenPgpSigner,
  expiresAtMs: number,
  atMs: number,
): Promise<Uint8Array> {
  const { parts, primary, selfSigner } = await prepareSelfSigning(signer, atMs);
  const key = await parseKeyCached(signer.publicKey);
  const renewed: KeyPart[] = [];
  for (const part of parts) {
    const binding = await findCurrentBinding(key, part, validationTime(selfSigner.atMs));
    const fields = binding ? parseSubpackets(packetBody(binding)).hashed : [];
    if (!binding || !fields.some(({ type }) => type === SUBPACKET.keyExpires)) {
      renewed.push(part);
      continue;
    }
    const keyBody = part.tag === TAG.publicSubkey ? part.body : primary.body;
    // The expiry is relative to the key's creation time, which follows the version octet.
    const seconds = encodeSeconds(expiresAtMs - Buffer.from(keyBody).readUInt32BE(1) * 1000);
    const copiedSubpackets = fields
      .filter(({ type }) => !REPLACED_SUBPACKETS.includes(type) && type !== SUBPACKET.keyExpires)
      .map(({ type, content, isCritical }) => subpacket(type, content, { isCritical }));
    const kind = packetBody(binding)[1] as enums.signature;
    const { packet } = await makeSignature(selfSigner, kind, signedOctets(primary, part, selfSigner), [
      ...copiedSubpackets,
      subpacket(SUBPACKET.keyExpires, seconds),
    ]);
    // Keep the old signatures: sq validates a signature against the self-signature that was current when it was made.
    renewed.push({ ...part, signatures: [packet, ...part.signatures] });
  }
  return joinParts(renewed);
}

/** The part's newest valid binding signature. Null if it has none, or is revoked. */
async function findCurrentBinding(key: Key, part: KeyPart, date: Date): Promise<Uint8Array | null> {
  let newest: { readonly octets: Uint8Array; readonly createdAtMs: number } | null = null;
  let isRevoked = false;
  for (const octets of part.signatures) {
    const selfSignature = await verifySelfSignature(key, part, octets, date);
    if (selfSignature?.isBinding === false) isRevoked = true;
    if (selfSignature?.isBinding && selfSignature.createdAtMs >= (newest?.createdAtMs ?? 0))
      newest = { octets, createdAtMs: selfSignature.createdAtMs };
  }
  return newest && !isRevoked ? newest.octets : null;
}

export async function revokeOpenPgpKey(
  signer: OpenPgpSigner,
  revocationReason: KeyRevocationReason,
  atMs: number,
): Promise<Uint8Array> {
  const [primary, ...others] = splitKeyParts(signer.publicKey);
  if (!primary) throw new OpenPgpError('malformed', 'no public key found');
  const revocation = await createRevocationSignature(signer, revocationReason, atMs);
  return joinParts([{ ...primary, signatures: [revocation, ...primary.signatures] }, ...others]);
}

/** A standalone revocation signature (a revocation certificate). */
export async function createRevocationSignature(
  signer: OpenPgpSigner,
  revocationReason: KeyRevocationReason,
  atMs: number,
): Promise<Buffer> {
  const { primary, selfSigner } = await prepareSelfSigning(signer, atMs);
  const reason = subpacket(SUBPACKET.revocationReason, Buffer.from([REASONS[revocationReason]]));
  const signed = signedKeyOctets(selfSigner.packet.version, primary.body);
  return (await makeSignature(selfSigner, enums.signature.keyRevocation, signed, [reason])).packet;
}

/**
 * `subkey` is a new encryption subkey with its binding signature. Previous ones are revoked as superseded, since some
 * programs encrypt to every valid subkey.
 */
export async function replaceEncryptionSubkey(
  signer: OpenPgpSigner,
  subkey: Uint8Array,
  atMs: number,
): Promise<Uint8Array> {
  const { parts, primary, selfSigner } = await prepareSelfSigning(signer, atMs);
  const previousSubkeys = await listEncryptionSubkeys(signer.publicKey, selfSigner.atMs);
  const reason = subpacket(SUBPACKET.revocationReason, Buffer.from([REASONS.superseded]));
  const updatedParts: KeyPart[] = [];
  for (const part of parts) {
    if (part.tag !== TAG.publicSubkey || !previousSubkeys.includes(computeFingerprint(part.body))) {
      updatedParts.push(part);
      continue;
    }
    const signed = signedOctets(primary, part, selfSigner);
    const { packet } = await makeSignature(selfSigner, enums.signature.subkeyRevocation, signed, [reason]);
    updatedParts.push({ ...part, signatures: [packet, ...part.signatures] });
  }
  return Buffer.concat([joinParts(updatedParts), subkey]);
}

/** The fingerprints of the currently valid encryption-only subkeys. */
async function listEncryptionSubkeys(publicKey: Uint8Array, atMs: number): Promise<string[]> {
  const key = await parseKeyCached(publicKey);
  const date = validationTime(atMs);
  const found: string[] = [];
  for (const { keyPacket } of key.subkeys) {
    const id = keyPacket.getKeyID();
    const encryptionKey = await key.getEncryptionKey(id, date, undefined, LENIENT_CONFIG).catch(() => null);
    if (encryptionKey && !(await key.getSigningKey(id, date, undefined, LENIENT_CONFIG).catch(() => null)))
      found.push(keyPacket.getFingerprint());
  }
  return found;
}

/** An expired key can still make self-signatures. */
async function prepareSelfSigning(
  signer: OpenPgpSigner,
  atMs: number,
): Promise<{ parts: KeyPart[]; primary: KeyPart; selfSigner: SigningContext }> {
  const { keyPacket } = await parseKeyCached(signer.publicKey);
  const parts = splitKeyParts(signer.publicKey);
  const [primary] = parts;
  if (!primary) throw new OpenPgpError('malformed', 'no public key found');
  const signAtMs = Math.max(atMs, keyPacket.created.getTime());
  return {
    parts,
    primary,
    selfSigner: { signer, packet: keyPacket, hash: selectSigningHash(keyPacket), atMs: signAtMs },
  };
}

/** What a self-signature over `part` covers (RFC 9580 §5.2.4). */
function signedOctets(primary: KeyPart, { tag, body }: KeyPart, { packet }: SigningContext): Buffer {
  const key = signedKeyOctets(packet.version, primary.body);
  if (tag === TAG.userId) return Buffer.concat([key, signedUserIdOctets(body)]);
  return tag === TAG.publicSubkey ? Buffer.concat([key, signedKeyOctets(packet.version, body)]) : key;
}

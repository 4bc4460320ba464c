/**
 * Updates one of our keys with new self-signatures: extends its expiry, replaces its encryption subkey, or revokes it
 * (RFC 9580 §5.2.3.13, §5.2.1.12, §5.2.1.11).
 *
 * Partners can keep using an updated key, whereas they would have to verify a new one.
 */
import { enums } from 'openpgp';
import type { KeyRevocationReason } from '#domain/pki/keys/key-record.ts';
import { LENIENT_CONFIG } from './algorithms.ts';
import { fingerprintOf } from './fingerprint.ts';
import { parsedKey, validationTime } from './key-cache.ts';
import { bodyOfPacket, joinParts, type KeyPart, keyParts, verifySelfSignature } from './key-parts.ts';
import { OpenPgpError } from './openpgp-error.ts';
import { TAG } from './packets.ts';
import {
  type ChosenSigner,
  hashFor,
  makeSignature,
  type OpenPgpSigner,
  signedKeyOctets,
  signedUserIdOctets,
} from './signature-packet.ts';
import { SUBPACKET, secondsOctets, subpacket, subpacketsOf } from './subpackets.ts';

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
  const { parts, primary, by } = await keyToRenew(signer, atMs);
  const key = await parsedKey(signer.publicKey);
  const renewed: KeyPart[] = [];
  for (const part of parts) {
    let newest: { readonly octets: Uint8Array; readonly madeAtMs: number } | null = null;
    let isRevoked = false;
    for (const octets of part.signatures) {
      const selfSignature = await verifySelfSignature(key, part, octets, validationTime(by.atMs));
      if (selfSignature?.binds === false) isRevoked = true;
      if (selfSignature?.binds && selfSignature.madeAtMs >= (newest?.madeAtMs ?? 0))
        newest = { octets, madeAtMs: selfSignature.madeAtMs };
    }
    const fields = newest && !isRevoked ? subpacketsOf(bodyOfPacket(newest.octets)).hashed : [];
    if (!newest || !fields.some(({ type }) => type === SUBPACKET.keyExpires)) {
      renewed.push(part);
      continue;
    }
    const keyBody = part.tag === TAG.publicSubkey ? part.body : primary.body;
    const seconds = secondsOctets(expiresAtMs - Buffer.from(keyBody).readUInt32BE(1) * 1000);
    const copiedSubpackets = fields
      .filter(({ type }) => !REPLACED_SUBPACKETS.includes(type) && type !== SUBPACKET.keyExpires)
      .map(({ type, content, isCritical }) => subpacket(type, content, isCritical));
    const kind = bodyOfPacket(newest.octets)[1] as enums.signature;
    const { packet } = await makeSignature(by, kind, signedOctets(primary, part, by), [
      ...copiedSubpackets,
      subpacket(SUBPACKET.keyExpires, seconds),
    ]);
    // Keep the old signatures: sq validates a signature against the self-signature that was current when it was made.
    renewed.push({ ...part, signatures: [packet, ...part.signatures] });
  }
  return joinParts(renewed);
}

export async function revokedKey(
  signer: OpenPgpSigner,
  revocationReason: KeyRevocationReason,
  atMs: number,
): Promise<Uint8Array> {
  const [primary, ...others] = keyParts(signer.publicKey);
  if (!primary) throw new OpenPgpError('malformed', 'no public key in it');
  const revocation = await revocationOf(signer, revocationReason, atMs);
  return joinParts([{ ...primary, signatures: [revocation, ...primary.signatures] }, ...others]);
}

/** A standalone revocation signature (a revocation certificate). */
export async function revocationOf(
  signer: OpenPgpSigner,
  revocationReason: KeyRevocationReason,
  atMs: number,
): Promise<Buffer> {
  const { primary, by } = await keyToRenew(signer, atMs);
  const reason = subpacket(SUBPACKET.revocationReason, Buffer.from([REASONS[revocationReason]]));
  const signed = signedKeyOctets(by.packet.version, primary.body);
  return (await makeSignature(by, enums.signature.keyRevocation, signed, [reason])).packet;
}

/**
 * `subkey` is a new encryption subkey with its binding signature. Previous ones are revoked as superseded, since some
 * programs encrypt to every valid subkey.
 */
export async function keyWithSubkey(
  signer: OpenPgpSigner,
  subkey: Uint8Array,
  atMs: number,
): Promise<Uint8Array> {
  const { parts, primary, by } = await keyToRenew(signer, atMs);
  const previousSubkeys = await encryptingSubkeys(signer.publicKey, by.atMs);
  const reason = subpacket(SUBPACKET.revocationReason, Buffer.from([REASONS.superseded]));
  const all: KeyPart[] = [];
  for (const part of parts) {
    if (part.tag !== TAG.publicSubkey || !previousSubkeys.includes(fingerprintOf(part.body))) {
      all.push(part);
      continue;
    }
    const signed = signedOctets(primary, part, by);
    const { packet } = await makeSignature(by, enums.signature.subkeyRevocation, signed, [reason]);
    all.push({ ...part, signatures: [packet, ...part.signatures] });
  }
  return Buffer.concat([joinParts(all), subkey]);
}

/** The fingerprints of the currently valid encryption-only subkeys. */
async function encryptingSubkeys(publicKey: Uint8Array, atMs: number): Promise<string[]> {
  const key = await parsedKey(publicKey);
  const date = validationTime(atMs);
  const found: string[] = [];
  for (const { keyPacket } of key.subkeys) {
    const id = keyPacket.getKeyID();
    const encrypts = await key.getEncryptionKey(id, date, undefined, LENIENT_CONFIG).catch(() => null);
    if (encrypts && !(await key.getSigningKey(id, date, undefined, LENIENT_CONFIG).catch(() => null)))
      found.push(keyPacket.getFingerprint());
  }
  return found;
}

/** An expired key can still make self-signatures. */
async function keyToRenew(
  signer: OpenPgpSigner,
  atMs: number,
): Promise<{ parts: KeyPart[]; primary: KeyPart; by: ChosenSigner }> {
  const { keyPacket } = await parsedKey(signer.publicKey);
  const parts = keyParts(signer.publicKey);
  const [primary] = parts;
  if (!primary) throw new OpenPgpError('malformed', 'no public key in it');
  const signAtMs = Math.max(atMs, keyPacket.created.getTime());
  return { parts, primary, by: { signer, packet: keyPacket, hash: hashFor(keyPacket), atMs: signAtMs } };
}

/** What a self-signature over `part` covers (RFC 9580 §5.2.4). */
function signedOctets(primary: KeyPart, { tag, body }: KeyPart, { packet }: ChosenSigner): Buffer {
  const key = signedKeyOctets(packet.version, primary.body);
  if (tag === TAG.userId) return Buffer.concat([key, signedUserIdOctets(body)]);
  return tag === TAG.publicSubkey ? Buffer.concat([key, signedKeyOctets(packet.version, body)]) : key;
}

/**
 * Certifies another key's user ids with one of our keys, or withdraws the certification (RFC 9580 §5.2.1).
 *
 * Each user id keeps only our latest certification. A local one is not exportable: programs drop it when they import or
 * forward the key (§5.2.3.19).
 */
import { enums } from 'openpgp';
import { LENIENT_CONFIG } from './algorithms.ts';
import { fingerprintToKeyId } from './fingerprint.ts';
import { parseKeyCached, validationTime } from './key-cache.ts';
import { joinParts, type KeyPart, packetBody, splitKeyParts } from './key-parts.ts';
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
import { readIssuerKeyIds, SUBPACKET, subpacket } from './subpackets.ts';

export type Certification = 'public' | 'local' | 'withdrawn';

/**
 * Returns the key with our certification on each valid user id. Throws `signing-key-unusable` if our key is expired or
 * revoked; errors from the `keys` process propagate.
 */
export async function certifyKey(
  publicKey: Uint8Array,
  certifier: OpenPgpSigner,
  certification: Certification,
  atMs: number,
): Promise<Uint8Array> {
  const key = await parseKeyCached(publicKey);
  // The key may have just been created on a clock that is ahead, and a certification must not predate it.
  const issuer = await primaryKeySigner(certifier, Math.max(atMs, key.getCreationTime().getTime()));
  const validUserIds = new Set<string>();
  const date = validationTime(issuer.atMs);
  for (const user of key.users) {
    const text = user.userID?.userID;
    if (text !== undefined && (await user.verify(date, LENIENT_CONFIG).catch(() => null)))
      validUserIds.add(text);
  }
  const parts = splitKeyParts(publicKey);
  const [primary] = parts;
  if (!primary) throw new OpenPgpError('malformed', 'no public key found');
  const issuerKeyId = issuer.packet.getKeyID().toHex();
  const certified: KeyPart[] = [];
  for (const part of parts) {
    if (part.tag !== TAG.userId) {
      certified.push(part);
      continue;
    }
    const otherSignatures = part.signatures.filter((signature) => !isIssuedBy(signature, issuerKeyId));
    const isValid = validUserIds.has(Buffer.from(part.body).toString('utf8'));
    const added = isValid ? [await createCertification(part, primary, issuer, certification)] : [];
    certified.push({ ...part, signatures: [...otherSignatures, ...added] });
  }
  return joinParts(certified);
}

/** Whether any user id has a signature from the key with this fingerprint. */
export const isCertifiedBy = (publicKey: Uint8Array, fingerprint: string): boolean =>
  splitKeyParts(publicKey).some(
    ({ tag, signatures }) =>
      tag === TAG.userId &&
      signatures.some((signature) => isIssuedBy(signature, fingerprintToKeyId(fingerprint))),
  );

const isIssuedBy = (signature: Uint8Array, keyId: string): boolean =>
  readIssuerKeyIds(packetBody(signature)).includes(keyId);

async function primaryKeySigner(signer: OpenPgpSigner, atMs: number): Promise<SigningContext> {
  const key = await parseKeyCached(signer.publicKey);
  const signAtMs = Math.max(atMs, key.getCreationTime().getTime());
  await key.verifyPrimaryKey(new Date(signAtMs)).catch((error: Error) => {
    throw new OpenPgpError('signing-key-unusable', error.message);
  });
  return { signer, packet: key.keyPacket, hash: selectSigningHash(key.keyPacket), atMs: signAtMs };
}

async function createCertification(
  part: KeyPart,
  primary: KeyPart,
  issuer: SigningContext,
  certification: Certification,
): Promise<Buffer> {
  const { version } = issuer.packet;
  const data = Buffer.concat([signedKeyOctets(version, primary.body), signedUserIdOctets(part.body)]);
  const kind = certification === 'withdrawn' ? enums.signature.certRevocation : enums.signature.certGeneric;
  const local =
    certification === 'local'
      ? [subpacket(SUBPACKET.exportable, Buffer.from([0]), { isCritical: true })]
      : [];
  return (await makeSignature(issuer, kind, data, local)).packet;
}

/** Chooses the signing key or subkey, and builds signed messages (RFC 9580 §5.4, §5.9). */
import { enums } from 'openpgp';
import { cachedPerMinute, parsedKey } from './key-cache.ts';
import { OpenPgpError } from './openpgp-error.ts';
import { packet, TAG } from './packets.ts';
import { type ChosenSigner, HASHES, hashFor, makeSignature, type OpenPgpSigner } from './signature-packet.ts';

const signingPart = cachedPerMinute(async (key, date) => ({
  part: await key.getSigningKey(undefined, date),
}));

/**
 * Chooses the key or subkey that is valid for signing, or throws `signing-key-unusable`. A key generated on demand is
 * newer than the message, so its creation time is used instead.
 */
export async function chooseSigner(signer: OpenPgpSigner, atMs: number): Promise<ChosenSigner> {
  const key = await parsedKey(signer.publicKey);
  try {
    const signAtMs = Math.max(atMs, ...key.getKeys().map((part) => part.getCreationTime().getTime()));
    const { part } = await signingPart(key, new Date(signAtMs));
    const { keyPacket } = part;
    return { signer, packet: keyPacket, hash: hashFor(keyPacket), atMs: signAtMs };
  } catch (error) {
    throw new OpenPgpError('signing-key-unusable', (error as Error).message);
  }
}

/** One-pass signature, literal data, signature: the packets of a signed message (RFC 9580 §10.3). */
export async function signedMessage(chosen: ChosenSigner, content: Uint8Array): Promise<Buffer[]> {
  const { packet: signature, salt } = await makeSignature(chosen, enums.signature.binary, content);
  const key = chosen.packet;
  const head = [enums.signature.binary, HASHES[chosen.hash].id, key.algorithm];
  const fields =
    key.version === 6
      ? [Buffer.from([6, ...head, salt.length]), salt, Buffer.from(key.getFingerprint(), 'hex')]
      : [Buffer.from([3, ...head]), Buffer.from(key.getKeyID().toHex(), 'hex')];
  const onePass = packet(TAG.onePassSignature, ...fields, Buffer.from([1]));
  return [onePass, literalPacket(content), signature];
}

/** Binary, with no file name or date, since the signature would not cover them (RFC 9580 §5.9). */
export function literalPacket(content: Uint8Array): Buffer {
  return packet(TAG.literal, Buffer.from([0x62, 0, 0, 0, 0, 0]), content);
}

/**
 * Signs with one of our OpenPGP keys: detached for PGP/MIME (RFC 3156 §5), cleartext for inline PGP (RFC 9580 §7), or
 * as a signed message (§5.4, §5.9).
 *
 * Throws `signing-key-unusable`, or an error from the `keys` process.
 */
import { enums } from 'openpgp';
import { totalByteLength } from '#domain/formats/mime/text.ts';
import { writeArmour } from './armour.ts';
import { type Source, toChunks } from './chunks.ts';
import { signedLines } from './cleartext.ts';
import { cachedPerMinute, parseKeyCached } from './key-cache.ts';
import { OpenPgpError } from './openpgp-error.ts';
import { packet, packetHeader, TAG } from './packets.ts';
import {
  HASHES,
  makeSignature,
  type OpenPgpSigner,
  type SigningContext,
  selectSigningHash,
} from './signature-packet.ts';

interface DetachedSignature {
  /** Armoured, CRLF line ends: the body of the `application/pgp-signature` part. */
  readonly signature: Buffer;
  /** Parameter of `multipart/signed` (RFC 3156 §5), e.g. `pgp-sha256`. */
  readonly micalg: string;
}

/** `content`: the first part with its header, CRLF line ends, as it will be sent, without the CRLF of the boundary. */
export async function signDetached(
  content: Source,
  signer: OpenPgpSigner,
  atMs: number,
): Promise<DetachedSignature> {
  const chosen = await chooseSigner(signer, atMs);
  const { packet } = await makeSignature(chosen, enums.signature.binary, content);
  const signature = writeArmour('SIGNATURE', packet, { checksum: chosen.packet.version < 6 });
  return { signature, micalg: `pgp-${chosen.hash}` };
}

/** A signed text for an inline PGP body. White space at the end of a line is not part of what is signed (§7.2). */
export async function signCleartext(text: string, signer: OpenPgpSigner, atMs: number): Promise<Buffer> {
  const chosen = await chooseSigner(signer, atMs);
  const lines = text.replace(/\r?\n$/, '').split(/\r?\n/);
  const signed = Buffer.from(signedLines(lines).join('\r\n'));
  const { packet } = await makeSignature(chosen, enums.signature.text, signed);
  const escaped = lines.map((line) => (/^(-|From )/.test(line) ? `- ${line}` : line));
  return Buffer.concat([
    Buffer.from(
      `-----BEGIN PGP SIGNED MESSAGE-----\r\nHash: ${chosen.hash.toUpperCase()}\r\n\r\n${escaped.join('\r\n')}\r\n`,
    ),
    writeArmour('SIGNATURE', packet, { checksum: chosen.packet.version < 6 }),
  ]);
}

const findSigningPart = cachedPerMinute(async (key, date) => ({
  selectedKey: await key.getSigningKey(undefined, date),
}));

/**
 * Chooses the key or subkey that is valid for signing, or throws `signing-key-unusable`. A key generated on demand is
 * newer than the message, so its creation time is used instead.
 */
export async function chooseSigner(signer: OpenPgpSigner, atMs: number): Promise<SigningContext> {
  const key = await parseKeyCached(signer.publicKey);
  try {
    const signAtMs = Math.max(atMs, ...key.getKeys().map((part) => part.getCreationTime().getTime()));
    const { selectedKey } = await findSigningPart(key, new Date(signAtMs));
    const { keyPacket } = selectedKey;
    return { signer, packet: keyPacket, hash: selectSigningHash(keyPacket), atMs: signAtMs };
  } catch (error) {
    throw new OpenPgpError('signing-key-unusable', (error as Error).message);
  }
}

/** The packet bytes that precede and follow the content of a message. */
export interface MessageFrame {
  readonly before: Buffer;
  readonly contentBytes: number;
  readonly after: Buffer;
}

export function unsignedFrame(content: Source): MessageFrame {
  const contentBytes = totalByteLength(toChunks(content));
  return { before: literalHeader(contentBytes), contentBytes, after: Buffer.alloc(0) };
}

/** One-pass signature, literal data, signature: the packets of a signed message (RFC 9580 §10.3). */
export async function signedFrame(chosen: SigningContext, content: Source): Promise<MessageFrame> {
  const { packet: after, salt, dataBytes } = await makeSignature(chosen, enums.signature.binary, content);
  const key = chosen.packet;
  const head = [enums.signature.binary, HASHES[chosen.hash].id, key.algorithm];
  const fields =
    key.version === 6
      ? [Buffer.from([6, ...head, salt.length]), salt, Buffer.from(key.getFingerprint(), 'hex')]
      : [Buffer.from([3, ...head]), Buffer.from(key.getKeyID().toHex(), 'hex')];
  const onePass = packet(TAG.onePassSignature, ...fields, Buffer.from([1]));
  return { before: Buffer.concat([onePass, literalHeader(dataBytes)]), contentBytes: dataBytes, after };
}

/** Binary, with no file name or date, since the signature would not cover them (RFC 9580 §5.9). */
function literalHeader(contentBytes: number): Buffer {
  const fields = Buffer.of(0x62, 0, 0, 0, 0, 0);
  return Buffer.concat([packetHeader(TAG.literal, fields.length + contentBytes), fields]);
}

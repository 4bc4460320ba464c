/**
 * Encrypts, and signs inside the encryption (RFC 3156 §6.2, RFC 9580 §10.3).
 *
 * SEIPDv2 (AEAD) when every recipient's key announces it, else SEIPDv1. Hidden recipients (Bcc) get a session key packet
 * without their key id. The content is read twice: to sign and measure it, and then to encrypt it.
 */
import { createSecretKey, type KeyObject, randomBytes } from 'node:crypto';
import { enums, generateSessionKey, type Key, type Subkey } from 'openpgp';
import { aeadBodyBytes, encryptAead } from './aead-data.ts';
import { contentCipherName, publicKeyName } from './algorithms.ts';
import { armourMessage } from './armour.ts';
import { cfbBodyBytes, encryptCfb } from './cfb-data.ts';
import { ChunkReader, MESSAGE_BYTES_MAX, type Source, toChunks } from './chunks.ts';
import { cachedPerMinute, parseKeyCached, validationTime } from './key-cache.ts';
import { OpenPgpError } from './openpgp-error.ts';
import { packetHeader, TAG } from './packets.ts';
import { buildSessionKeyPacket, type SessionKey } from './session-key-packet.ts';
import { chooseSigner, type MessageFrame, signedFrame, unsignedFrame } from './sign.ts';
import type { OpenPgpSigner } from './signature-packet.ts';

interface OpenPgpRecipient {
  /** Binary transferable public key. */
  readonly publicKey: Uint8Array;
  /** Omit the key id from the message. */
  readonly hidden: boolean;
}

interface EncryptionRequest {
  /** For PGP/MIME, a whole entity including its header. */
  readonly content: Source;
  readonly recipients: readonly OpenPgpRecipient[];
  readonly signer: OpenPgpSigner | null;
  readonly atMs: number;
}

interface EncryptedMessage<Message> {
  /** Armoured, CRLF line ends: the body of the `application/octet-stream` part. */
  readonly message: Message;
  /** For the trace: content and key algorithms, e.g. `AES-256-OCB`, `ECDH X25519`. */
  readonly algorithms: readonly string[];
}

/** Like `encryptOpenPgpStream`, with the result in memory. */
export async function encryptOpenPgp(request: EncryptionRequest): Promise<EncryptedMessage<Buffer>> {
  const { message, algorithms } = await encryptOpenPgpStream(request);
  return { message: Buffer.concat([...message]), algorithms };
}

/**
 * The message is encrypted while it is read, which is possible once. Throws `recipient-key-unusable`,
 * `signing-key-unusable`, `too-large`, or an error from the `keys` process.
 */
export async function encryptOpenPgpStream(
  request: EncryptionRequest,
): Promise<EncryptedMessage<Generator<Uint8Array>>> {
  const { content, recipients, signer, atMs } = request;
  if (recipients.length === 0) throw new OpenPgpError('recipient-key-unusable', 'no recipient');
  const date = validationTime(atMs);
  const recipientKeys = await Promise.all(
    recipients.map(({ publicKey }) => chooseEncryptionKey(publicKey, date)),
  );
  const suite = await chooseCommonSuite(recipientKeys, date);
  const sessionKey: SessionKey = { ...suite, data: randomBytes(KEY_BYTES[suite.cipher] as number) };
  const packets = await Promise.all(
    recipientKeys.map(({ selectedKey }, i) =>
      wrapSessionKey(selectedKey, sessionKey, recipients[i]?.hidden ?? false),
    ),
  );
  const key = createSecretKey(sessionKey.data);
  sessionKey.data.fill(0);
  const frame = signer
    ? await signedFrame(await chooseSigner(signer, atMs), content)
    : unsignedFrame(content);
  if (frame.contentBytes > MESSAGE_BYTES_MAX) throw new OpenPgpError('too-large', 'too large for OpenPGP');
  const cipherName = contentCipherName(suite.name, suite.aead).name;
  const names = [cipherName, ...recipientKeys.map(({ algorithm }) => algorithm)];
  return {
    message: armourMessage(encryptedPackets(packets, frame, content, suite, key), suite.aead === null),
    algorithms: [...new Set(names)],
  };
}

const KEY_BYTES: Readonly<Record<number, number>> = {
  [enums.symmetric.aes128]: 16,
  [enums.symmetric.aes256]: 32,
};

/** Cipher and mode. The library chooses AES-256 where the recipient announces it, else AES-128. */
interface Suite extends Omit<SessionKey, 'data'> {
  /** The library's name for the cipher. */
  readonly name: string;
}

interface EncryptionKeyChoice {
  readonly key: Key;
  readonly selectedKey: Key | Subkey;
  readonly algorithm: string;
  /** The suite for a message to this recipient alone. */
  readonly suite: Suite;
}

const getEncryptionKeyChoice = cachedPerMinute(async (key, date): Promise<EncryptionKeyChoice> => {
  const selectedKey = await key.getEncryptionKey(undefined, date);
  const algorithm = publicKeyName(selectedKey.getAlgorithmInfo()).name;
  return { key, selectedKey, algorithm, suite: await negotiateSuite([key], date) };
});

async function chooseEncryptionKey(publicKey: Uint8Array, date: Date): Promise<EncryptionKeyChoice> {
  const key = await parseKeyCached(publicKey);
  try {
    return await getEncryptionKeyChoice(key, date);
  } catch (error) {
    throw unusableKeyError(key, error);
  }
}

const unusableKeyError = (key: Key | Subkey, error: unknown): OpenPgpError =>
  new OpenPgpError('recipient-key-unusable', `${key.getFingerprint()}: ${(error as Error).message}`);

/** A suite that all recipients support. */
async function chooseCommonSuite(recipientKeys: readonly EncryptionKeyChoice[], date: Date): Promise<Suite> {
  const [first] = recipientKeys as readonly [EncryptionKeyChoice];
  const haveSameSuite = recipientKeys.every(
    ({ suite }) => suite.cipher === first.suite.cipher && suite.aead === first.suite.aead,
  );
  const keys = recipientKeys.map(({ key }) => key);
  return haveSameSuite ? first.suite : negotiateSuite(keys, date);
}

async function negotiateSuite(encryptionKeys: Key[], date: Date): Promise<Suite> {
  const { algorithm, aeadAlgorithm } = await generateSessionKey({ encryptionKeys, date, config: CONFIG });
  const cipher = enums.symmetric[algorithm as keyof typeof enums.symmetric];
  const aead = aeadAlgorithm === undefined ? null : enums.aead[aeadAlgorithm as keyof typeof enums.aead];
  return { name: algorithm, cipher, aead };
}

async function wrapSessionKey(
  selectedKey: Key | Subkey,
  sessionKey: SessionKey,
  hidden: boolean,
): Promise<Buffer> {
  try {
    return await buildSessionKeyPacket(selectedKey.keyPacket, sessionKey, hidden);
  } catch (error) {
    throw unusableKeyError(selectedKey, error);
  }
}

/** The session key packets, and the packet that holds the message (RFC 9580 §5.13). */
function* encryptedPackets(
  sessionKeys: readonly Buffer[],
  { before, contentBytes, after }: MessageFrame,
  content: Source,
  { cipher, aead }: Suite,
  key: KeyObject,
): Generator<Uint8Array> {
  function* chunks(): Generator<Uint8Array> {
    yield before;
    yield* toChunks(content);
    yield after;
  }
  const plain = new ChunkReader(chunks());
  const sizeBytes = before.length + contentBytes + after.length;
  const bodyBytes = (aead === null ? cfbBodyBytes : aeadBodyBytes)(sizeBytes);
  yield Buffer.concat([...sessionKeys, packetHeader(TAG.seipd, bodyBytes)]);
  yield* aead === null
    ? encryptCfb(plain, sizeBytes, key)
    : encryptAead(plain, sizeBytes, { cipher, aead }, key);
  if (!plain.isAtEnd) throw new RangeError('the content is longer than when it was first read');
}

/** OCB is the one AEAD mode that every RFC 9580 program has (§9.6). */
const CONFIG = {
  preferredSymmetricAlgorithm: enums.symmetric.aes256,
  preferredAEADAlgorithm: enums.aead.ocb,
} as const;

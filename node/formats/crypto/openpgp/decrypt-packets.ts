/** Decrypts the data of an OpenPGP message with a session key. Nothing parses plaintext before all of it is authenticated. */
import { createSecretKey } from 'node:crypto';
import { type Message, readMessage } from 'openpgp';
import { concatChunks } from '#domain/formats/mime/text.ts';
import type { OpenPgpSessionKey } from '../key-operations/port.ts';
import { decryptAead, hasNativeAead } from './aead-data.ts';
import { decryptCfb } from './cfb-data.ts';
import { ChunkReader, IN_MEMORY_BYTES_MAX, type Scratch } from './chunks.ts';
import { DECRYPT_CONFIG, parseInnerPackets } from './compressed.ts';
import { ENCRYPTED_TAGS, type EncryptedParts } from './encrypted-parts.ts';
import { type MessagePackets, readPackets, rethrowAsMalformed, toMessagePackets } from './message-packets.ts';
import { OpenPgpError } from './openpgp-error.ts';
import { collectPackets, toPlainUint8Array } from './packet-list.ts';
import { packet, scanPackets, TAG } from './packets.ts';

export type ScratchFactory = () => Scratch;

const NESTED_ENCRYPTION_TAGS: readonly number[] = [TAG.pkesk, TAG.skesk, ...ENCRYPTED_TAGS];

/** Returns null if decryption fails. The cause is deliberately not reported, even internally. */
export async function decryptPackets(
  parts: EncryptedParts,
  sessionKey: OpenPgpSessionKey,
  createScratch: ScratchFactory,
): Promise<MessagePackets | null> {
  try {
    const chunks = decryptNatively(parts, sessionKey);
    if (!chunks) {
      const data = packet(parts.data.tag, concatChunks(parts.data.body()));
      return toMessagePackets(await decryptWithLibrary(data, sessionKey).catch(rethrowAsMalformed));
    }
    const plain = bufferChunks(chunks, parts.data.sizeBytes > IN_MEMORY_BYTES_MAX ? createScratch() : null);
    return await readPackets(plain, createScratch(), (outline) =>
      parts.integrity === 'mdc' ? parseDecryptedMessage(outline) : parseInnerPackets(outline, DECRYPT_CONFIG),
    );
  } catch (error) {
    if (!(error instanceof OpenPgpError)) throw error;
    return null;
  }
}

/** Null if the cipher is left to the library. The chunks are authentic only if their iteration ends without an error. */
function decryptNatively(
  { integrity, cipher, aead, data }: EncryptedParts,
  { algorithm, key }: OpenPgpSessionKey,
): Iterable<Uint8Array> | null {
  const body = new ChunkReader(data.body());
  if (integrity === 'mdc')
    return algorithm === `aes${key.length * 8}`
      ? decryptCfb(body, data.sizeBytes, createSecretKey(key))
      : null;
  const isNative = data.tag === TAG.seipd && hasNativeAead(cipher ?? 0, aead ?? 0);
  return isNative ? decryptAead(body, data.sizeBytes, createSecretKey(key)) : null;
}

async function decryptWithLibrary(data: Buffer, { key, algorithm }: OpenPgpSessionKey): Promise<unknown[]> {
  const message = await readMessage({ binaryMessage: toPlainUint8Array(data), config: DECRYPT_CONFIG });
  const decrypt = message as unknown as DecryptingMessage;
  const keys = [{ data: Uint8Array.from(key), algorithm }];
  return readMessagePackets(await decrypt.decrypt(undefined, undefined, keys, undefined, DECRYPT_CONFIG));
}

/** Consumes all chunks, whose memory must not be reused, and returns a function that replays them. */
function bufferChunks(chunks: Iterable<Uint8Array>, scratch: Scratch | null): () => Iterable<Uint8Array> {
  if (scratch === null) {
    const buffered = [...chunks];
    return () => buffered;
  }
  for (const chunk of chunks) scratch.write(chunk);
  const octets = scratch.octets();
  return () => octets.chunks();
}

export const parseMessage = async (binaryMessage: Uint8Array<ArrayBuffer>): Promise<unknown[]> =>
  readMessagePackets(await readMessage({ binaryMessage, config: DECRYPT_CONFIG }));

/** `parseMessage` checks the order of the packets, but would allow a second layer of encryption. */
async function parseDecryptedMessage(outline: Uint8Array<ArrayBuffer>): Promise<unknown[]> {
  if ([...scanPackets(outline)].some(({ tag }) => NESTED_ENCRYPTION_TAGS.includes(tag)))
    throw new Error('nested encryption');
  return parseMessage(outline);
}

const readMessagePackets = (message: Message<Uint8Array>): Promise<unknown[]> =>
  collectPackets((message as unknown as { packets: unknown }).packets);

/** Message.decrypt of openpgp.js, which its typings omit. */
interface DecryptingMessage {
  decrypt(
    decryptionKeys: undefined,
    passwords: undefined,
    sessionKeys: readonly { data: Uint8Array; algorithm: string | null }[],
    date: undefined,
    config: object,
  ): Promise<Message<Uint8Array>>;
}

/**
 * The outer layers of a backup: gzip, encrypted to X25519 keys in the age format (age-encryption.org/v1). Streams in
 * both directions.
 */
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { ReadableStream as NodeReadableStream } from 'node:stream/web';
import { constants, createGunzip, createGzip } from 'node:zlib';
import { BackupError, damagedBackupError } from './backup-error.ts';

const MAGIC = Buffer.from('age-encryption.org/v1\n');
const CHUNK_BYTES = 64 * 1024; // The chunk size of age.

const loadAge = () => import('age-encryption');

/** The admin UI type-checks this file with the DOM's `ReadableStream`, which has no `from`. */
const toWebStream = (source: AsyncIterable<Uint8Array>) =>
  NodeReadableStream.from(source) as unknown as ReadableStream<Uint8Array>;

export async function generateAgeKey(): Promise<{ privateKey: string; publicKey: string }> {
  const { generateX25519Identity, identityToRecipient } = await loadAge();
  const privateKey = await generateX25519Identity();
  return { privateKey, publicKey: await identityToRecipient(privateKey) };
}

/** Checks that the key has a valid checksum and is usable. Only X25519 is accepted, because every version of age supports it. */
export async function isAgePublicKey(text: string): Promise<boolean> {
  // The prefix, followed by the key and its checksum in the Bech32 alphabet.
  if (!/^age1[02-9ac-hj-np-z]{58}$/.test(text)) return false;
  const encrypter = new (await loadAge()).Encrypter();
  try {
    encrypter.addRecipient(text);
    await encrypter.encrypt('');
    return true;
  } catch {
    return false;
  }
}

/** Extracts the private keys from a file written by `age-keygen`. */
export const extractAgePrivateKeys = (text: string): string[] =>
  text.match(/^AGE-SECRET-KEY-1[0-9A-Z]{58}\b/gm) ?? [];

/** `produce` writes the content, and `write` applies backpressure. Its errors are rethrown to the reader. */
export async function* encryptBackup(
  publicKeys: readonly string[],
  produce: (write: (bytes: Uint8Array) => Promise<void>) => Promise<void>,
): AsyncGenerator<Uint8Array> {
  const encrypter = new (await loadAge()).Encrypter();
  for (const key of publicKeys) encrypter.addRecipient(key);
  // Encrypted messages do not compress at all, and traces compress well even at the lowest level.
  const gzip = createGzip({ level: constants.Z_BEST_SPEED, chunkSize: CHUNK_BYTES });
  const encrypted = await encrypter.encrypt(toWebStream(gzip));
  const write = (bytes: Uint8Array): Promise<void> =>
    new Promise((resolve, reject) => gzip.write(bytes, (error) => (error ? reject(error) : resolve())));
  produce(write).then(
    () => gzip.end(),
    (error: Error) => gzip.destroy(error),
  );
  yield* encrypted;
}

/** Yields only authenticated data. Truncation is ruled out only once the last chunk has been read. */
export async function* decryptBackup(
  source: AsyncIterable<Uint8Array>,
  privateKeys: readonly string[],
): AsyncGenerator<Buffer> {
  const decrypter = new (await loadAge()).Decrypter();
  try {
    for (const key of privateKeys) decrypter.addIdentity(key);
  } catch {
    throw new BackupError('The private key contains a typo. Use another copy of it.');
  }
  let readBytes = 0;
  let sourceError: unknown = null;
  async function* validatedSource(): AsyncGenerator<Uint8Array> {
    try {
      for await (const chunk of source) {
        const expected = MAGIC.subarray(readBytes, readBytes + chunk.length);
        if (!expected.equals(chunk.subarray(0, expected.length)))
          throw new BackupError('This is not a Sealgate backup: it is not encrypted with age.');
        readBytes += chunk.length;
        yield chunk;
      }
    } catch (error) {
      sourceError = error;
      throw error;
    }
  }
  try {
    const compressed = await decrypter.decrypt(toWebStream(validatedSource()));
    const gunzip = createGunzip({ chunkSize: CHUNK_BYTES });
    pipeline(Readable.from(compressed, { objectMode: false }), gunzip).catch(() => {}); // `gunzip` throws the error below.
    yield* gunzip;
  } catch (error) {
    if (sourceError) throw sourceError;
    if (!(error as Error).message.startsWith('no identity matched'))
      throw damagedBackupError(`found within its first ${readBytes} bytes`);
    throw new BackupError(
      'This key does not decrypt the backup. Use the private key for one of the public keys that were configured when the backup was made.',
    );
  }
}

/** Tests an extension's cipher with a few round trips. */
import { randomBytes } from 'node:crypto';
import type { ExtensionCipher } from '#node/formats/crypto/cms/extension-registry.ts';

const BLOCK_BYTES = 16;
/** Empty, less than a block, exactly one block, and many blocks. */
const SIZES = [0, 5, BLOCK_BYTES, 1000];

/** Returns the first problem, as the end of a sentence that begins with the cipher's name, or null. */
export function selfTestCipher(cipher: ExtensionCipher): string | null {
  try {
    return (
      SIZES.map((size) => checkRoundTrip(cipher, randomBytes(size))).find((problem) => problem !== null) ??
      null
    );
  } catch (error) {
    return `fails: ${(error as Error).message}`;
  }
}

function checkRoundTrip(cipher: ExtensionCipher, content: Buffer): string | null {
  const { authenticated, keyBytes, nonceBytes } = cipher;
  const key = randomBytes(keyBytes);
  const nonce = randomBytes(nonceBytes);
  const encryptor = cipher.encrypt(key, nonce);
  const half = content.length >> 1;
  const chunks = [encryptor.update(content.subarray(0, half)), encryptor.update(content.subarray(half))];
  const ciphertext = Buffer.concat([...chunks, encryptor.final()]);
  const sizeBytes = authenticated
    ? content.length
    : content.length - (content.length % BLOCK_BYTES) + BLOCK_BYTES;
  if (ciphertext.length !== sizeBytes)
    return `turns ${content.length} bytes into ${ciphertext.length} instead of ${sizeBytes}`;
  if (content.length >= BLOCK_BYTES && ciphertext.includes(content.subarray(0, BLOCK_BYTES)))
    return 'does not encrypt';
  const tag = authenticated ? (encryptor as unknown as { getAuthTag(): Buffer }).getAuthTag() : null;
  if (tag !== null && tag.length !== BLOCK_BYTES)
    return `has a tag of ${tag.length} bytes, not ${BLOCK_BYTES}`;
  const decrypt = (authTag: Buffer | null): Buffer => {
    const decryptor = cipher.decrypt(key, nonce, null);
    if (authTag !== null) decryptor.setAuthTag(authTag);
    return Buffer.concat([decryptor.update(ciphertext), decryptor.final()]);
  };
  if (!decrypt(tag).equals(content)) return 'does not decrypt what it encrypted';
  return tag !== null && acceptsWrongTag(decrypt, tag) ? 'accepts an invalid tag' : null;
}

function acceptsWrongTag(decrypt: (tag: Buffer) => Buffer, tag: Buffer): boolean {
  const wrongTag = Buffer.from(tag);
  wrongTag[0] = wrongTag[0]! ^ 1;
  try {
    decrypt(wrongTag);
    return true;
  } catch {
    return false;
  }
}

/**
 * The queue key, generated at the first start. Only `send` can read the private key.
 * A box is a queue file's key, encrypted to the queue's public key.
 */

import { existsSync, mkdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Layout } from '#node/platform/config/layout.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { FILE_MODE, FOLDER_MODE, WORLD_READABLE_MODE } from '#node/platform/files/modes.ts';
import {
  exportRawPublicKey,
  importBoxPrivateKey,
  newBoxKey,
  openWithPrivateKey,
} from '#node/storage/spool/sealed-box.ts';
import { openSealedFile } from '#node/storage/spool/sealed-file.ts';

/** Decrypts a message's key from its box. Rejects if the box was sealed to another key. */
export type OpenBox = (sealedKey: Uint8Array) => Promise<Uint8Array>;

/** Creates whatever is missing. The public key is always derived from the private one. */
export function openQueueKey(layout: Layout): OpenBox {
  mkdirSync(layout.send, { recursive: true, mode: FOLDER_MODE });
  mkdirSync(layout.queueReady, { recursive: true, mode: FOLDER_MODE });
  const path = join(layout.send, 'queue.key');
  if (!existsSync(path)) replaceFile(path, newBoxKey().privateKey, FILE_MODE, { sync: 'O_SYNC' });
  const privateKey = importBoxPrivateKey(readFileSync(path));
  const publicKey = exportRawPublicKey(privateKey);
  if (!existsSync(layout.queuePublicKey) || !readFileSync(layout.queuePublicKey).equals(publicKey)) {
    replaceFile(layout.queuePublicKey, publicKey, WORLD_READABLE_MODE, { sync: 'O_SYNC' });
  }
  return async (sealedKey) => openWithPrivateKey(privateKey, sealedKey);
}

/** Returns a function that reads the header of a sealed file each time the file has changed. It resolves to null if the file is missing. */
export function createSealedFileReader<T>(
  path: string,
  openBox: OpenBox,
): () => Promise<T | null | 'unchanged'> {
  let version = '';
  return async () => {
    const stat = statSync(path, { throwIfNoEntry: false });
    const current = stat ? `${stat.ino} ${stat.mtimeMs} ${stat.size}` : '';
    if (current === version) return 'unchanged';
    const file = stat && (await openSealedFile<T>(path, openBox));
    file?.close();
    version = current;
    return file?.header ?? null;
  };
}

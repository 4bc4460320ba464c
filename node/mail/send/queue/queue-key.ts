/**
 * The queue key, generated at the first start. Only `send` can read the private key.
 * A box is a queue file's key, encrypted to the queue's public key.
 */

import { existsSync, mkdirSync, readFileSync } from 'node:fs';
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

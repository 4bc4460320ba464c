/**
 * The status MAC, and its key for gateways that are not a cluster, such as one before and one after a content scanner.
 * A cluster uses one of its own secrets instead.
 */
import { createHash, createHmac, createSecretKey } from 'node:crypto';
import { readFileSync } from 'node:fs';

const CHARACTERS_MIN = 32; // `openssl rand -base64 32` gives 44.

/** Throws with the path if the file is unusable, since a status signed with a different key would be discarded. */
export function readStatusKey(path: string): Buffer {
  const text = readFileSync(path, 'utf8').trim();
  if (text.length < CHARACTERS_MIN)
    throw new Error(`statusKeyFile ${path}: at least ${CHARACTERS_MIN} characters are needed`);
  return createHash('sha256').update(`sealgate status key\n${text}`).digest();
}

export const macWithKey = (key: Buffer, data: Uint8Array): Buffer =>
  createHmac('sha256', createSecretKey(key)).update(data).digest();

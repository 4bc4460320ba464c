/**
 * The key of the status MAC that gateways share which are no cluster: one stands before a content scanner, one behind it. In
 * a cluster the key is among the secrets of the cluster (cluster-secrets.ts).
 */
import { createHash, createHmac, createSecretKey } from 'node:crypto';
import { readFileSync } from 'node:fs';

const CHARACTERS_MIN = 32; // `openssl rand -base64 32` gives 44.

/** Throws with the path when the file cannot serve: a gateway that used another key would have its word thrown away. */
export function readStatusKey(path: string): Buffer {
  const text = readFileSync(path, 'utf8').trim();
  if (text.length < CHARACTERS_MIN)
    throw new Error(`statusKeyFile ${path}: at least ${CHARACTERS_MIN} characters are needed`);
  return createHash('sha256').update(`sealgate status key\n${text}`).digest();
}

export const macBy = (key: Buffer, data: Uint8Array): Buffer =>
  createHmac('sha256', createSecretKey(key)).update(data).digest();

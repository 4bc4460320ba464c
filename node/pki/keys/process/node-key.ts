/**
 * The node key: this gateway's X25519 key pair, generated at first start and stored in a file that only the `keys`
 * process can read.
 *
 * The cluster key in the vault is sealed to it. An existing but unreadable file is therefore an error, never a reason
 * to generate a new key, which could open nothing sealed before.
 */
import { createPrivateKey, type KeyObject } from 'node:crypto';
import { join } from 'node:path';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import { readIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { newBoxKey } from '#node/storage/spool/sealed-box.ts';

const FILE = 'node.key';

export const nodeKeyFile = (folder: string): string => join(folder, FILE);

export function loadNodeKey(folder: string): KeyObject {
  const path = nodeKeyFile(folder);
  const pem = readIfExists(path) ?? createKeyFile(path);
  try {
    const key = createPrivateKey(pem);
    if (key.asymmetricKeyType !== 'x25519') throw new Error(`is a ${key.asymmetricKeyType} key`);
    return key;
  } catch (error) {
    throw new KeysError('unavailable', `${path} is not a node key: ${(error as Error).message}`);
  } finally {
    pem.fill(0);
  }
}

/** Syncs the file and its folder before the key is used, since losing it in a power cut would lose every secret. */
function createKeyFile(path: string): Buffer {
  const { privateKey } = newBoxKey();
  const pem = Buffer.from(
    `-----BEGIN PRIVATE KEY-----\n${privateKey.toString('base64')}\n-----END PRIVATE KEY-----\n`,
  );
  privateKey.fill(0);
  writeDurable(path, pem);
  return pem;
}

/**
 * This gateway's identity in the log: its node id, the cluster id, and the Ed25519 key that signs its events. It is
 * created at first start, stored in the ledger's folder, and read only by the ledger.
 *
 * The node id is the configured name plus eight hex digits, so it survives a rename, and a gateway reinstalled under
 * the same name is a different node. An existing but unreadable file is an error, never a reason to create a new one,
 * since nothing recorded before would verify with a new key.
 */
import { createPrivateKey, generateKeyPairSync, type KeyObject, randomBytes, randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { z } from 'zod';
import { createSigner, ed25519PublicKey, rawEd25519, type Signer } from '#consensus/signing.ts';
import { readIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';

const KEY_FILE = 'signing.key';
const IDENTITY_FILE = 'identity.json';

const identitySchema = z.strictObject({
  format: z.literal(1),
  clusterId: z.uuid(),
  node: z.string().regex(/^[a-z0-9-]{3,80}$/),
  /** Raw Ed25519, base64url. Must match the key file. */
  publicKey: z.string(),
});

export interface LedgerIdentity {
  readonly clusterId: string;
  readonly node: string;
  readonly publicKey: Buffer;
  readonly signer: Signer;
  /** The public key as a KeyObject, for the key ring. */
  readonly verifyKey: KeyObject;
}

export function loadIdentity(folder: string, nodeName: string): LedgerIdentity {
  const text = readIfExists(join(folder, IDENTITY_FILE));
  return text ? readStoredIdentity(folder, text) : createIdentity(folder, nodeName);
}

function readStoredIdentity(folder: string, text: Buffer): LedgerIdentity {
  const path = join(folder, IDENTITY_FILE);
  let stored: z.infer<typeof identitySchema>;
  try {
    stored = identitySchema.parse(JSON.parse(text.toString('utf8')));
  } catch {
    throw new Error(`${path} is damaged; restore it from a backup of this gateway`);
  }
  const privateKey = readKey(folder);
  if (!privateKey) throw new Error(`${join(folder, KEY_FILE)} is missing; restore it from a backup`);
  const identity = toIdentity(stored.clusterId, stored.node, privateKey);
  if (identity.publicKey.toString('base64url') !== stored.publicKey) {
    throw new Error(`${join(folder, KEY_FILE)} is not the key that ${path} names`);
  }
  return identity;
}

function createIdentity(folder: string, nodeName: string): LedgerIdentity {
  const { privateKey } = generateKeyPairSync('ed25519');
  const signingKey = privateKey.export({ format: 'pem', type: 'pkcs8' }) as string;
  return writeIdentity(folder, { clusterId: randomUUID(), node: newNodeId(nodeName), signingKey });
}

export const newNodeId = (nodeName: string): string => `${nodeName}-${randomBytes(4).toString('hex')}`;

/** The identity file is written last. Nothing is signed before it exists, so an interrupted first start simply begins again. */
export function writeIdentity(
  folder: string,
  { clusterId, node, signingKey }: { clusterId: string; node: string; signingKey: string },
): LedgerIdentity {
  writeDurable(join(folder, KEY_FILE), signingKey);
  const identity = toIdentity(clusterId, node, createPrivateKey(signingKey));
  const stored = { format: 1, clusterId, node, publicKey: identity.publicKey.toString('base64url') };
  writeDurable(join(folder, IDENTITY_FILE), `${JSON.stringify(stored, null, 2)}\n`);
  return identity;
}

function toIdentity(clusterId: string, node: string, privateKey: KeyObject): LedgerIdentity {
  const publicKey = rawEd25519(privateKey);
  const verifyKey = ed25519PublicKey(publicKey);
  return { clusterId, node, publicKey, signer: createSigner(node, privateKey), verifyKey };
}

function readKey(folder: string): KeyObject | null {
  const path = join(folder, KEY_FILE);
  const pem = readIfExists(path);
  if (!pem) return null;
  try {
    const key = createPrivateKey(pem);
    if (key.asymmetricKeyType !== 'ed25519') throw new Error('another type');
    return key;
  } catch {
    throw new Error(`${path} is not an Ed25519 key; restore it from a backup`);
  } finally {
    pem.fill(0);
  }
}

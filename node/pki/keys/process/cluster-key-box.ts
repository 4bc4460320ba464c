/**
 * A sealed box that delivers the cluster keys to a gateway: they are encrypted to its X25519 node key, with the current
 * wrapping key first.
 * Formats:
 *
 *   32 bytes                        a single key (legacy)
 *   2 | u8 count | count × 32       software keys only; every version reads this
 *   3 | u8 count | each: 1 | 32 bytes, or 2 | id (16) | u16 length | the key, wrapped for the gateway's token
 */
import type { KeyObject } from 'node:crypto';
import type { ClusterKeyHolder } from '#node/pki/keys/cluster-key-port.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import { openWithPrivateKey, sealToPublicKey } from '#node/storage/spool/sealed-box.ts';
import { TOKEN_KEY_ID_BYTES, type TokenKey, type TokenKeys } from './token-keys.ts';
import { CLUSTER_KEY_BYTES, SoftwareClusterKey } from './wrapping.ts';

const SOFTWARE_ONLY = 2;
const MIXED = 3;
const ENTRY = { octets: 1, token: 2 } as const;
export const CLUSTER_KEYS_MAX = 16; // Every rotation rewraps all values. Older keys are kept for what a lagging gateway wrapped.

export type AnyClusterKey = SoftwareClusterKey | TokenKey;

/** `sender` is the gateway that seals the box. */
export async function sealClusterKeys(
  holder: ClusterKeyHolder,
  keys: readonly AnyClusterKey[],
  sender: string,
): Promise<Buffer> {
  if (keys.length === 0 || keys.length > CLUSTER_KEYS_MAX)
    throw new RangeError(`${keys.length} cluster keys`);
  const isSoftwareOnly = keys.every((key) => key instanceof SoftwareClusterKey);
  const parts: Uint8Array[] = [Buffer.from([isSoftwareOnly ? SOFTWARE_ONLY : MIXED, keys.length])];
  for (const key of keys) {
    if (key instanceof SoftwareClusterKey)
      parts.push(...(isSoftwareOnly ? [] : [Buffer.from([ENTRY.octets])]), key.octets);
    else parts.push(await encodeTokenEntry(holder, key, sender));
  }
  const plaintext = Buffer.concat(parts);
  const box = sealToPublicKey(holder.nodeKey, plaintext);
  plaintext.fill(0);
  return box;
}

async function encodeTokenEntry(
  { node, tokenKey }: ClusterKeyHolder,
  key: TokenKey,
  sender: string,
): Promise<Buffer> {
  if (!tokenKey) throw new KeysError('unavailable', `${node} has no HSM for the cluster key`);
  const wrapped = await key.wrapFor(tokenKey, node === sender);
  const length = Buffer.alloc(2);
  length.writeUInt16BE(wrapped.length);
  return Buffer.concat([Buffer.from([ENTRY.token]), Buffer.from(key.id, 'hex'), length, wrapped]);
}

/** `node` is the box's owner, for error messages. `tokens` is null if no HSM is configured. */
export function openClusterKeys(
  node: string,
  nodeKey: KeyObject,
  tokens: TokenKeys | null,
  sealed: Uint8Array,
): AnyClusterKey[] {
  let plaintext: Buffer;
  try {
    plaintext = openWithPrivateKey(nodeKey, sealed);
  } catch {
    throw new KeysError('unavailable', `the cluster key of ${node} is not sealed to this gateway's node key`);
  }
  if (plaintext.length === CLUSTER_KEY_BYTES) return [new SoftwareClusterKey(plaintext)];
  const [format, count = 0] = plaintext;
  const reader = new BoxReader(node, plaintext.subarray(2));
  const keys = Array.from({ length: count }, () => {
    if (format === SOFTWARE_ONLY) return new SoftwareClusterKey(reader.take(CLUSTER_KEY_BYTES));
    if (format === MIXED) return readEntry(reader, node, tokens);
    return reader.fail();
  });
  return keys.length > 0 && reader.isAtEnd ? keys : reader.fail();
}

function readEntry(reader: BoxReader, node: string, tokens: TokenKeys | null): AnyClusterKey {
  const [kind] = reader.take(1);
  if (kind === ENTRY.octets) return new SoftwareClusterKey(reader.take(CLUSTER_KEY_BYTES));
  if (kind !== ENTRY.token) return reader.fail();
  const id = reader.take(TOKEN_KEY_ID_BYTES).toString('hex');
  const wrapped = reader.take(reader.take(2).readUInt16BE());
  if (tokens) return tokens.key(id, wrapped);
  throw new KeysError(
    'unavailable',
    `the cluster key is stored in an HSM, but ${node} has none configured (hsm in sealgate.yaml)`,
  );
}

class BoxReader {
  readonly #node: string;
  #remaining: Buffer;

  constructor(node: string, octets: Buffer) {
    this.#node = node;
    this.#remaining = octets;
  }

  get isAtEnd(): boolean {
    return this.#remaining.length === 0;
  }

  take(length: number): Buffer {
    if (this.#remaining.length < length) this.fail();
    const taken = this.#remaining.subarray(0, length);
    this.#remaining = this.#remaining.subarray(length);
    return taken;
  }

  fail(): never {
    throw new KeysError('unavailable', `the cluster key of ${this.#node} has an unknown format`);
  }
}

/**
 * The cluster keys that this gateway holds: the current wrapping key, and earlier ones that still unwrap old values.
 *
 * They are stored in the vault as `cluster-key/<node>` (cluster-key-box.ts). A rotation (key-rotator.ts) first
 * distributes the new key to all gateways as an additional one, so that no gateway ever meets a value it cannot unwrap.
 *
 * The box is that vault value: the list of keys, encrypted to this gateway's public key. A token is an HSM.
 */
import { createPublicKey, type KeyObject, randomBytes } from 'node:crypto';
import type { KeyStoreKind } from '#domain/cluster/master-key-store.ts';
import type { ClusterKeyHolder } from '#node/pki/keys/cluster-key-port.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import type { VaultPort } from '#node/storage/ledger/port.ts';
import { exportRawPublicKey, sealToPublicKey } from '#node/storage/spool/sealed-box.ts';
import { type AnyClusterKey, openClusterKeys, sealClusterKeys } from './cluster-key-box.ts';
import { TokenKey, type TokenKeys } from './token-keys.ts';
import { CLUSTER_KEY_BYTES, SoftwareClusterKey } from './wrapping.ts';

export const clusterKeyName = (node: string): string => `cluster-key/${node}`;

/** Deletes a name that never exists, which makes the vault rewrite its files without the replaced values. */
export const purgeReplacedValues = (vault: Pick<VaultPort, 'delete'>, node: string): Promise<void> =>
  vault.delete(`${clusterKeyName(node)}/before`);

export class ClusterKeyPendingError extends KeysError {
  constructor(node: string) {
    super('unavailable', `${node} has not received the cluster key from another gateway yet`);
  }
}

interface ClusterKeyDeps {
  readonly vault: Pick<VaultPort, 'get' | 'put' | 'replace' | 'delete'>;
  readonly node: string;
  readonly nodeKey: KeyObject;
  /** Null if no HSM is configured. */
  readonly tokens: TokenKeys | null;
}

export class ClusterKey {
  readonly #deps: ClusterKeyDeps;
  #keys: readonly AnyClusterKey[];
  /** The last box found to contain no key that still has to be imported into the token. */
  #lastImportedBox: Buffer | null = null;
  /** The last key returned by `create`. */
  #lastCreated: { readonly purpose: string; readonly key: AnyClusterKey } | null = null;

  private constructor(deps: ClusterKeyDeps, keys: readonly AnyClusterKey[]) {
    this.#deps = deps;
    this.#keys = keys;
  }

  /**
   * Loads this gateway's keys. If the vault has none, only a standalone gateway may create one (`mayCreate`). In a
   * cluster another gateway must supply them, and until then this rejects with `unavailable`.
   */
  static async load(deps: ClusterKeyDeps, mayCreate: boolean): Promise<ClusterKey> {
    const { vault, node, nodeKey, tokens } = deps;
    const name = clusterKeyName(node);
    let sealed = await vault.get(name);
    if (!sealed && mayCreate) {
      const fresh = randomBytes(CLUSTER_KEY_BYTES);
      const box = sealToPublicKey(exportRawPublicKey(createPublicKey(nodeKey)), fresh);
      fresh.fill(0);
      sealed = await vault.put(name, box, { onlyIfAbsent: true });
    }
    if (!sealed) throw new ClusterKeyPendingError(node);
    return new ClusterKey(deps, openClusterKeys(node, nodeKey, tokens, sealed));
  }

  /** The current wrapping key comes first. */
  get keys(): readonly AnyClusterKey[] {
    return this.#keys;
  }

  /** Where the wrapping key is stored. */
  get storeKind(): KeyStoreKind {
    return this.#currentKey instanceof TokenKey ? 'token' : 'software';
  }

  /**
   * Creates a key that wraps nothing yet, or returns the one already created for this purpose. A failed distribution is
   * retried every few seconds, and a new key per attempt would fill the token and push keys that are still needed out
   * of the boxes.
   */
  async create(storeKind: KeyStoreKind, purpose: string): Promise<AnyClusterKey> {
    const key = (await this.#findCreated(purpose)) ?? (await this.#generate(storeKind));
    this.#lastCreated = { purpose, key };
    await selfTest(key);
    return key;
  }

  async #findCreated(purpose: string): Promise<AnyClusterKey | null> {
    if (!this.#lastCreated || this.#lastCreated.purpose !== purpose) return null;
    const { key } = this.#lastCreated;
    if (key.id === this.#currentKey.id) return null;
    return key instanceof SoftwareClusterKey || (await key.ensureInToken()) ? key : null;
  }

  async #generate(storeKind: KeyStoreKind): Promise<AnyClusterKey> {
    if (storeKind === 'software') return new SoftwareClusterKey(randomBytes(CLUSTER_KEY_BYTES));
    const { tokens } = this.#deps;
    if (!tokens) throw new KeysError('unavailable', 'no HSM is configured on this gateway');
    return tokens.generate();
  }

  /** Reloads the box, since another gateway may have rotated the key. */
  async refresh(): Promise<void> {
    const { vault, node, nodeKey, tokens } = this.#deps;
    const sealed = await vault.get(clusterKeyName(node));
    if (!sealed)
      throw new KeysError('unavailable', 'the cluster key of this gateway is no longer in the vault');
    this.#keys = openClusterKeys(node, nodeKey, tokens, sealed);
  }

  /**
   * Imports wrapped keys into the token and leaves only their ids in the box, because anyone with the wrapped form and
   * the PIN could unwrap it as an unprotected key. Returns false if the token lacks a key, which must then be sent
   * again.
   */
  async importIntoToken(): Promise<boolean> {
    const { vault, node, nodeKey, tokens } = this.#deps;
    const name = clusterKeyName(node);
    const sealed = await vault.get(name);
    if (!sealed || !tokens || this.#lastImportedBox?.equals(sealed)) return true;
    const keys = openClusterKeys(node, nodeKey, tokens, sealed);
    const inToken = keys.filter((key) => key instanceof TokenKey);
    for (const key of inToken) if (!(await key.ensureInToken())) return false;
    if (inToken.some((key) => key.isWrapped)) {
      const tokenKey = await tokens.call((hsm) => hsm.wrappingKey({}));
      const ownHolder = { node, nodeKey: exportRawPublicKey(createPublicKey(nodeKey)), tokenKey };
      // Another gateway may have stored newer keys meanwhile. The next poll handles those.
      if (!(await vault.replace(name, sealed, await sealClusterKeys(ownHolder, keys, node)))) return true;
      await purgeReplacedValues(vault, node);
      await this.refresh();
    } else this.#lastImportedBox = Buffer.from(sealed);
    return true;
  }

  /** Makes the next `importIntoToken` check the token, even if the keys have not changed. */
  forgetImport(): void {
    this.#lastImportedBox = null;
  }

  /**
   * Distributes these keys, wrapping key first, to the gateways. Idempotent. Writes nothing if the token refuses to
   * wrap for any of them, for example one it does not trust yet.
   */
  async distribute(holders: readonly ClusterKeyHolder[], keys: readonly AnyClusterKey[]): Promise<void> {
    const { vault, node } = this.#deps;
    const boxes = new Map<string, Buffer>();
    for (const holder of holders)
      boxes.set(clusterKeyName(holder.node), await sealClusterKeys(holder, keys, node));
    for (const [name, box] of boxes) {
      const current = await vault.get(name);
      // Replace rather than overwrite, so that a gateway that was offline cannot bring back a box with older keys.
      if (!current || !(await vault.replace(name, current, box))) await vault.put(name, box);
    }
  }

  wrap(name: string, secret: Uint8Array): Promise<Buffer> {
    return this.#currentKey.wrap(name, secret);
  }

  /** Rejects with `unavailable` if none of this gateway's keys can unwrap the value. */
  async unwrap(name: string, wrapped: Uint8Array): Promise<Buffer> {
    const opened = await this.#tryAll(name, wrapped);
    if (opened) return opened;
    await this.refresh();
    const retried = await this.#tryAll(name, wrapped);
    if (retried) return retried;
    throw new KeysError('unavailable', `vault value ${name} cannot be unwrapped with this cluster key`);
  }

  /** Like `unwrap`, with the keys in a box that was sealed to an earlier node key of this machine. */
  async unwrapWithFormerKeys(
    name: string,
    wrapped: Uint8Array,
    box: Uint8Array,
    nodeKey: KeyObject,
  ): Promise<Buffer> {
    const keys = openClusterKeys(this.#deps.node, nodeKey, this.#deps.tokens, box);
    const opened = await this.#tryAll(name, wrapped, keys).finally(() => {
      for (const key of keys) key.destroy();
    });
    if (opened) return opened;
    throw new KeysError('unavailable', `vault value ${name} cannot be unwrapped with the former cluster key`);
  }

  /** Whether the value is wrapped with the current key. */
  isCurrent(name: string, wrapped: Uint8Array): boolean {
    return this.#currentKey.hasWrapped(name, wrapped);
  }

  close(): void {
    for (const key of this.#keys) key.destroy();
  }

  get #currentKey(): AnyClusterKey {
    return this.#keys[0]!;
  }

  async #tryAll(name: string, wrapped: Uint8Array, keys = this.#keys): Promise<Buffer | null> {
    for (const key of keys) {
      const opened = await key.unwrap(name, wrapped);
      if (opened) return opened;
    }
    return null;
  }
}

/** Run before anything depends on the key: a token may be able to generate a key but not use it. */
async function selfTest(key: AnyClusterKey): Promise<void> {
  const secret = randomBytes(CLUSTER_KEY_BYTES);
  const opened = await key.unwrap('try', await key.wrap('try', secret));
  if (!opened?.equals(secret)) throw new KeysError('unavailable', 'the HSM cannot decrypt what it encrypted');
}

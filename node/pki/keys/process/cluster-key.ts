/**
 * The cluster keys that this gateway holds: the one that wraps, and those before it, which still open what they wrapped.
 *
 * They lie in the vault as `cluster-key/<node>` (cluster-key-box.ts). A key is replaced (replace-cluster-key.ts) by giving
 * all gateways the new one as a further key first, so none ever meets a value that it cannot open.
 */
import { createPublicKey, type KeyObject, randomBytes } from 'node:crypto';
import type { KeyStoreKind } from '#domain/cluster/master-key-store.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import type { ClusterKeyHolder } from '#node/pki/keys/port.ts';
import type { VaultPort } from '#node/storage/ledger/port.ts';
import { rawPublicKey, sealToPublicKey } from '#node/storage/spool/sealed-box.ts';
import { type AnyClusterKey, openClusterKeys, sealClusterKeys } from './cluster-key-box.ts';
import { TokenKey, type TokenKeys } from './token-keys.ts';
import { CLUSTER_KEY_BYTES, SoftwareClusterKey } from './wrapping.ts';

export const clusterKeyName = (node: string): string => `cluster-key/${node}`;

/** Nothing has this name. To delete it rewrites the files of the vault without what was replaced. */
export const forgetReplaced = (vault: Pick<VaultPort, 'delete'>, node: string): Promise<void> =>
  vault.delete(`${clusterKeyName(node)}/before`);

interface ClusterKeyDeps {
  readonly vault: Pick<VaultPort, 'get' | 'put' | 'replace' | 'delete'>;
  readonly node: string;
  readonly nodeKey: KeyObject;
  /** Null: the settings name no security module. */
  readonly tokens: TokenKeys | null;
}

export class ClusterKey {
  readonly #deps: ClusterKeyDeps;
  #keys: readonly AnyClusterKey[];
  /** The box that has nothing left to be taken. */
  #settled: Buffer | null = null;
  /** The last one of `make`. */
  #made: { readonly purpose: string; readonly key: AnyClusterKey } | null = null;

  private constructor(holder: ClusterKeyDeps, keys: readonly AnyClusterKey[]) {
    this.#deps = holder;
    this.#keys = keys;
  }

  /**
   * Opens this gateway's keys. Where the vault has none they are made, which only a gateway on its own may do
   * (`mayMake`): in a cluster another gateway gives them, and until then the answer is `unavailable`.
   */
  static async load(holder: ClusterKeyDeps, mayMake: boolean): Promise<ClusterKey> {
    const { vault, node, nodeKey, tokens } = holder;
    const name = clusterKeyName(node);
    let sealed = await vault.get(name);
    if (!sealed && mayMake) {
      const fresh = randomBytes(CLUSTER_KEY_BYTES);
      const box = sealToPublicKey(rawPublicKey(createPublicKey(nodeKey)), fresh);
      fresh.fill(0);
      sealed = await vault.put(name, box, { onlyIfAbsent: true });
    }
    if (!sealed)
      throw new KeysError('unavailable', `${node} has not received the cluster key from another gateway yet`);
    return new ClusterKey(holder, openClusterKeys(node, nodeKey, tokens, sealed));
  }

  /** The wrapping key first. */
  get keys(): readonly AnyClusterKey[] {
    return this.#keys;
  }

  /** Where the wrapping key lies. */
  get home(): KeyStoreKind {
    return this.#wrapping instanceof TokenKey ? 'token' : 'software';
  }

  /**
   * A new one that wraps nothing yet; for the same purpose the same again. What could not be given to all is tried every few seconds:
   * a key for each attempt would fill the token, and push the keys out of the boxes that still open something.
   */
  async make(home: KeyStoreKind, purpose: string): Promise<AnyClusterKey> {
    const key = (await this.#madeFor(purpose)) ?? (await this.#makeNew(home));
    this.#made = { purpose, key };
    await selfTest(key);
    return key;
  }

  async #madeFor(purpose: string): Promise<AnyClusterKey | null> {
    if (!this.#made || this.#made.purpose !== purpose) return null;
    const { key } = this.#made;
    if (key.id === this.#wrapping.id) return null;
    return key instanceof SoftwareClusterKey || (await key.isHere()) ? key : null;
  }

  async #makeNew(home: KeyStoreKind): Promise<AnyClusterKey> {
    if (home === 'software') return new SoftwareClusterKey(randomBytes(CLUSTER_KEY_BYTES));
    const { tokens } = this.#deps;
    if (!tokens) throw new KeysError('unavailable', 'no HSM is configured on this gateway');
    return tokens.make();
  }

  /** Reads the box again: another gateway may have replaced the key since. */
  async refresh(): Promise<void> {
    const { vault, node, nodeKey, tokens } = this.#deps;
    const sealed = await vault.get(clusterKeyName(node));
    if (!sealed)
      throw new KeysError('unavailable', 'the cluster key of this gateway is no longer in the vault');
    this.#keys = openClusterKeys(node, nodeKey, tokens, sealed);
  }

  /**
   * Has the token take what came wrapped for it, and leaves only the ids of those keys in the box: who has the wrapped form and
   * the PIN could make a key of it that the token does not guard. False: the token lacks a key, and it must be given again.
   */
  async settle(): Promise<boolean> {
    const { vault, node, nodeKey, tokens } = this.#deps;
    const name = clusterKeyName(node);
    const sealed = await vault.get(name);
    if (!sealed || !tokens || this.#settled?.equals(sealed)) return true;
    const keys = openClusterKeys(node, nodeKey, tokens, sealed);
    const inToken = keys.filter((key) => key instanceof TokenKey);
    for (const key of inToken) if (!(await key.isHere())) return false;
    if (inToken.some((key) => key.isWrapped)) {
      const tokenKey = await tokens.call((hsm) => hsm.wrappingKey({}));
      const own = { node, nodeKey: rawPublicKey(createPublicKey(nodeKey)), tokenKey };
      // Another gateway may have given newer ones meanwhile: then the next look does it.
      if (!(await vault.replace(name, sealed, await sealClusterKeys(own, keys, node)))) return true;
      await forgetReplaced(vault, node);
      await this.refresh();
    } else this.#settled = Buffer.from(sealed);
    return true;
  }

  /**
   * Gives gateways these keys, the wrapping one first. Done again it is the same. Nothing is written when a token gives the keys to
   * one of them not, as to one that it does not trust yet.
   */
  async give(holders: readonly ClusterKeyHolder[], keys: readonly AnyClusterKey[]): Promise<void> {
    const { vault, node } = this.#deps;
    const boxes = new Map<string, Buffer>();
    for (const holder of holders)
      boxes.set(clusterKeyName(holder.node), await sealClusterKeys(holder, keys, node));
    for (const [name, box] of boxes) {
      const before = await vault.get(name);
      // Replaced, not only covered: a gateway that was away does not bring back a box with older keys.
      if (!before || !(await vault.replace(name, before, box))) await vault.put(name, box);
    }
  }

  wrap(name: string, secret: Uint8Array): Promise<Buffer> {
    return this.#wrapping.wrap(name, secret);
  }

  /** `unavailable` when no key of this gateway opens it. */
  async unwrap(name: string, wrapped: Uint8Array): Promise<Buffer> {
    const opened = await this.#tryAll(name, wrapped);
    if (opened) return opened;
    await this.refresh();
    const again = await this.#tryAll(name, wrapped);
    if (again) return again;
    throw new KeysError('unavailable', `vault value ${name} cannot be unwrapped with this cluster key`);
  }

  /** Whether the newest key has wrapped it. */
  isCurrent(name: string, wrapped: Uint8Array): boolean {
    return this.#wrapping.hasWrapped(name, wrapped);
  }

  close(): void {
    for (const key of this.#keys) key.forget();
  }

  get #wrapping(): AnyClusterKey {
    return this.#keys[0]!;
  }

  async #tryAll(name: string, wrapped: Uint8Array): Promise<Buffer | null> {
    for (const key of this.#keys) {
      const opened = await key.unwrap(name, wrapped);
      if (opened) return opened;
    }
    return null;
  }
}

/** Before anything depends on it: a token may make a key, and not be able to use it. */
async function selfTest(key: AnyClusterKey): Promise<void> {
  const secret = randomBytes(CLUSTER_KEY_BYTES);
  const opened = await key.unwrap('try', await key.wrap('try', secret));
  if (!opened?.equals(secret)) throw new KeysError('unavailable', 'the HSM cannot decrypt what it encrypted');
}

/**
 * Rotates the cluster key and rewraps all values: after a gateway is removed, so that it cannot open anything wrapped
 * later, or to move the key into or out of the gateways' HSMs.
 *
 *   spread   every gateway gets the new key in addition to the current one
 *   switch   the new key becomes current on every gateway; old keys still unwrap
 *   begin    a new version of the cluster secrets is started under the new key
 *   wrap     each value is rewrapped by compare-and-swap, so one erased meanwhile stays erased
 *   drop     only for a move: the older keys are removed from every gateway
 *   done
 *
 * The phase is stored in the vault as `key-replacement`, so any gateway can resume the same rotation. One that was
 * interrupted during `spread` starts over, since nothing is wrapped with its key yet.
 */
import { z } from 'zod';
import type { KeyStoreKind } from '#domain/cluster/master-key-store.ts';
import { Lock } from '#domain/kernel/lock.ts';
import type { ClusterKeyHolder } from '#node/pki/keys/cluster-key-port.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import type { VaultPort } from '#node/storage/ledger/port.ts';
import type { ClusterKey } from './cluster-key.ts';
import { type AnyClusterKey, CLUSTER_KEYS_MAX } from './cluster-key-box.ts';
import type { ClusterSecrets } from './cluster-secrets.ts';

const STATE_ENTRY = 'key-replacement';
/** The name prefixes of the values wrapped with the cluster key. */
const WRAPPED_PREFIXES = [
  'data-key/',
  'spool-key',
  'mac-key/',
  'node-ca/',
  'token-key/',
  'order-key',
  'webmail-names',
];

const stateSchema = z.strictObject({
  v: z.literal(1),
  replacement: z.string(),
  phase: z.enum(['switch', 'wrap', 'drop', 'done']),
  keyId: z.string(),
});
type State = z.infer<typeof stateSchema>;

export interface RotationRequest {
  readonly replacement: string;
  /** The version of the cluster secrets to start. */
  readonly keyVersion: number;
  /** The gateways that may hold the new key. */
  readonly holders: readonly ClusterKeyHolder[];
  /** Where to store the new key. Null keeps the current location. */
  readonly moveTo: KeyStoreKind | null;
}

/** Runs this process's rotations, one at a time. */
export class KeyRotator {
  readonly #vault: VaultPort;
  readonly #clusterKey: ClusterKey;
  readonly #secrets: ClusterSecrets;
  readonly #lock = new Lock();
  /** Null unless a rotation is rewrapping values. */
  progress: { done: number; of: number } | null = null;

  constructor(vault: VaultPort, clusterKey: ClusterKey, secrets: ClusterSecrets) {
    this.#vault = vault;
    this.#clusterKey = clusterKey;
    this.#secrets = secrets;
  }

  /** Returns the number of values that this call rewrapped. */
  run(request: RotationRequest): Promise<number> {
    return this.#lock.run(() =>
      this.#rotate(request).finally(() => {
        this.progress = null;
      }),
    );
  }

  async #rotate(request: RotationRequest): Promise<number> {
    const { replacement, keyVersion, holders, moveTo } = request;
    await this.#clusterKey.refresh();
    let state = (await this.#readState(replacement)) ?? (await this.#distributeNewKey(request));
    if (state.phase === 'switch') state = await this.#activateNewKey(state, holders);
    let wrapped = 0;
    if (state.phase === 'wrap') {
      await this.#secrets.createVersion(keyVersion);
      wrapped = await this.#rewrap();
      state = await this.#writeState({ ...state, phase: moveTo ? 'drop' : 'done' });
    }
    if (state.phase === 'drop') {
      await this.#dropOlderKeys(state, holders);
      await this.#writeState({ ...state, phase: 'done' });
    }
    return wrapped;
  }

  async #readState(replacement: string): Promise<State | null> {
    const found = await this.#vault.get(STATE_ENTRY);
    if (!found) return null;
    const state = stateSchema.safeParse(JSON.parse(Buffer.from(found).toString('utf8')));
    if (!state.success) throw new KeysError('unavailable', 'the state of the key replacement cannot be read');
    return state.data.replacement === replacement ? state.data : null;
  }

  async #writeState(state: State): Promise<State> {
    await this.#vault.put(STATE_ENTRY, Buffer.from(JSON.stringify(state)));
    return state;
  }

  async #distributeNewKey({ replacement, holders, moveTo }: RotationRequest): Promise<State> {
    const storeKind = moveTo ?? this.#clusterKey.storeKind;
    // Includes the holders, because one removed since the last attempt may know that attempt's key.
    const purpose = JSON.stringify([replacement, storeKind, ...holders.map(({ node }) => node)]);
    const newKey = await this.#clusterKey.create(storeKind, purpose);
    const [currentKey, ...older] = this.#clusterKey.keys.filter(({ id }) => id !== newKey.id);
    await this.#distribute([currentKey!, newKey, ...older].slice(0, CLUSTER_KEYS_MAX), holders);
    return this.#writeState({ v: 1, replacement, phase: 'switch', keyId: newKey.id });
  }

  async #activateNewKey(state: State, holders: readonly ClusterKeyHolder[]): Promise<State> {
    const { keys } = this.#clusterKey;
    const newKey = keys.find(({ id }) => id === state.keyId);
    if (!newKey) throw new KeysError('unavailable', 'the new cluster key has not reached this gateway yet');
    await this.#distribute([newKey, ...keys.filter((key) => key !== newKey)], holders);
    return this.#writeState({ ...state, phase: 'wrap' });
  }

  async #distribute(keys: readonly AnyClusterKey[], holders: readonly ClusterKeyHolder[]): Promise<void> {
    await this.#clusterKey.distribute(holders, keys);
    await this.#clusterKey.refresh();
  }

  /** After a move, the old keys must remain neither in a gateway's key list nor in the database's old versions. */
  async #dropOlderKeys(state: State, holders: readonly ClusterKeyHolder[]): Promise<void> {
    const [currentKey] = this.#clusterKey.keys;
    if (currentKey?.id !== state.keyId)
      throw new KeysError('unavailable', 'the new cluster key is not active on this gateway yet');
    await this.#clusterKey.distribute(holders, [currentKey]);
    // Catch values that a lagging gateway wrapped with an older key, while this process still has it.
    await this.#rewrap();
    await this.#clusterKey.refresh();
  }

  /** Repeats until a pass finds nothing wrapped with another key. */
  async #rewrap(): Promise<number> {
    let wrapped = 0;
    for (;;) {
      const names = (await Promise.all(WRAPPED_PREFIXES.map((prefix) => this.#vault.names(prefix)))).flat();
      let staleCount = 0;
      for (const [i, name] of names.entries()) {
        const value = await this.#vault.get(name);
        if (!value || this.#clusterKey.isCurrent(name, value)) continue;
        staleCount += 1;
        const secret = await this.#clusterKey.unwrap(name, value);
        const replaced = await this.#vault.replace(name, value, await this.#clusterKey.wrap(name, secret));
        secret.fill(0);
        if (replaced) wrapped += 1;
        this.progress = { done: i + 1, of: names.length };
      }
      if (staleCount === 0) return wrapped;
    }
  }
}

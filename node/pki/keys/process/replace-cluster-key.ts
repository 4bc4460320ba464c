/**
 * Rotates the cluster key and rewraps all values: after a gateway is removed, so that it cannot open anything wrapped
 * later, or to move the key into or out of the gateways' HSMs.
 *
 *   spread   every gateway gets the new key in addition to the current one
 *   switch   the new key becomes current on every gateway; old keys still unwrap
 *   begin    a new series of the cluster secrets is started under the new key
 *   wrap     each value is rewrapped by compare-and-swap, so one erased meanwhile stays erased
 *   drop     only for a move: the older keys are removed from every gateway
 *   done
 *
 * The phase is stored in the vault as `key-replacement`, so any gateway can resume the same rotation. One that was
 * interrupted during `spread` starts over, since nothing is wrapped with its key yet.
 */
import { z } from 'zod';
import type { KeyStoreKind } from '#domain/cluster/master-key-store.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import type { ClusterKeyHolder } from '#node/pki/keys/port.ts';
import type { VaultPort } from '#node/storage/ledger/port.ts';
import type { ClusterKey } from './cluster-key.ts';
import { type AnyClusterKey, CLUSTER_KEYS_MAX } from './cluster-key-box.ts';
import type { ClusterSecrets } from './cluster-secrets.ts';

const STATE = 'key-replacement';
/** The name prefixes of the values wrapped with the cluster key. */
const WRAPPED = [
  ...['data-key/', 'spool-key', 'mac-key/', 'node-ca/', 'token-key/', 'order-key', 'webmail-names'],
];

const stateSchema = z.strictObject({
  v: z.literal(1),
  replacement: z.string(),
  phase: z.enum(['switch', 'wrap', 'drop', 'done']),
  keyId: z.string(),
});
type State = z.infer<typeof stateSchema>;

export interface ReplacementPorts {
  readonly vault: Pick<VaultPort, 'get' | 'put' | 'replace' | 'delete' | 'names'>;
  readonly clusterKey: ClusterKey;
  /** Starts a new series of the cluster secrets. Idempotent. */
  beginSecrets(): Promise<void>;
  /** Called after each value is rewrapped. */
  onProgress(done: number, total: number): void;
}

/**
 * `holders` are the gateways that may hold the new key. `moveTo` is where to store it, or null for the current
 * location. Returns the number of values that this call rewrapped.
 */
async function replaceClusterKey(
  ports: ReplacementPorts,
  replacement: string,
  holders: readonly ClusterKeyHolder[],
  moveTo: KeyStoreKind | null = null,
): Promise<number> {
  await ports.clusterKey.refresh();
  let state = await readState(ports, replacement);
  if (!state) state = await spread(ports, replacement, holders, moveTo ?? ports.clusterKey.storeKind);
  if (state.phase === 'switch') state = await switchTo(ports, state, holders);
  let wrapped = 0;
  if (state.phase === 'wrap') {
    await ports.beginSecrets();
    wrapped = await rewrap(ports);
    state = await writeState(ports, { ...state, phase: moveTo ? 'drop' : 'done' });
  }
  if (state.phase === 'drop') {
    await dropOlder(ports, state, holders);
    await writeState(ports, { ...state, phase: 'done' });
  }
  return wrapped;
}

async function readState({ vault }: ReplacementPorts, replacement: string): Promise<State | null> {
  const found = await vault.get(STATE);
  if (!found) return null;
  const state = stateSchema.safeParse(JSON.parse(Buffer.from(found).toString('utf8')));
  if (!state.success) throw new KeysError('unavailable', 'the state of the key replacement cannot be read');
  return state.data.replacement === replacement ? state.data : null;
}

async function writeState({ vault }: ReplacementPorts, state: State): Promise<State> {
  await vault.put(STATE, Buffer.from(JSON.stringify(state)));
  return state;
}

async function spread(
  ports: ReplacementPorts,
  replacement: string,
  holders: readonly ClusterKeyHolder[],
  storeKind: KeyStoreKind,
): Promise<State> {
  // Includes the holders, because one removed since the last attempt may know that attempt's key.
  const purpose = JSON.stringify([replacement, storeKind, ...holders.map(({ node }) => node)]);
  const fresh = await ports.clusterKey.make(storeKind, purpose);
  const [wrapping, ...older] = ports.clusterKey.keys.filter(({ id }) => id !== fresh.id);
  const keys = [wrapping!, fresh, ...older].slice(0, CLUSTER_KEYS_MAX);
  await distribute(ports, keys, holders);
  return writeState(ports, { v: 1, replacement, phase: 'switch', keyId: fresh.id });
}

async function switchTo(
  ports: ReplacementPorts,
  state: State,
  holders: readonly ClusterKeyHolder[],
): Promise<State> {
  const { keys } = ports.clusterKey;
  const fresh = keys.find(({ id }) => id === state.keyId);
  if (!fresh) throw new KeysError('unavailable', 'the new cluster key has not reached this gateway yet');
  await distribute(ports, [fresh, ...keys.filter((key) => key !== fresh)], holders);
  return writeState(ports, { ...state, phase: 'wrap' });
}

async function distribute(
  { clusterKey }: ReplacementPorts,
  keys: readonly AnyClusterKey[],
  holders: readonly ClusterKeyHolder[],
): Promise<void> {
  await clusterKey.give(holders, keys);
  await clusterKey.refresh();
}

/** After a move, the old keys must remain neither in a box nor in the database's old versions. */
async function dropOlder(
  ports: ReplacementPorts,
  state: State,
  holders: readonly ClusterKeyHolder[],
): Promise<void> {
  const { clusterKey } = ports;
  const [wrapping] = clusterKey.keys;
  if (wrapping?.id !== state.keyId)
    throw new KeysError('unavailable', 'the new cluster key is not active on this gateway yet');
  await clusterKey.give(holders, [wrapping]);
  // Catch values that a lagging gateway wrapped with an older key, while this process still has it.
  await rewrap(ports);
  await clusterKey.refresh();
}

/** Repeats until a pass finds nothing wrapped with another key. */
async function rewrap({ vault, clusterKey, onProgress }: ReplacementPorts): Promise<number> {
  let wrapped = 0;
  for (;;) {
    const names = (await Promise.all(WRAPPED.map((prefix) => vault.names(prefix)))).flat();
    let old = 0;
    for (const [i, name] of names.entries()) {
      const value = await vault.get(name);
      if (!value || clusterKey.isCurrent(name, value)) continue;
      old += 1;
      const secret = await clusterKey.unwrap(name, value);
      const replaced = await vault.replace(name, value, await clusterKey.wrap(name, secret));
      secret.fill(0);
      if (replaced) wrapped += 1;
      onProgress(i + 1, names.length);
    }
    if (old === 0) return wrapped;
  }
}

// The rotations that this process runs, one at a time, with progress reporting.

export interface ReplacementRequest {
  readonly replacement: string;
  /** The series of the cluster secrets to start. */
  readonly series: number;
  readonly holders: readonly ClusterKeyHolder[];
  /** Null keeps the current location. */
  readonly moveTo: KeyStoreKind | null;
}

export class KeyReplacer {
  readonly #deps: { vault: VaultPort; clusterKey: ClusterKey; cluster: ClusterSecrets };
  #last: Promise<unknown> = Promise.resolve();
  #progress: { done: number; of: number } | null = null;

  constructor(deps: { vault: VaultPort; clusterKey: ClusterKey; cluster: ClusterSecrets }) {
    this.#deps = deps;
  }

  get progress(): { done: number; of: number } | null {
    return this.#progress;
  }

  /** Returns the number of values rewrapped. */
  run(request: ReplacementRequest): Promise<number> {
    const running = this.#last.then(() => this.#runNow(request));
    this.#last = running.catch(() => {});
    return running;
  }

  async #runNow({ replacement, series, holders, moveTo }: ReplacementRequest): Promise<number> {
    const { vault, clusterKey, cluster } = this.#deps;
    const onProgress = (done: number, total: number): void => {
      this.#progress = { done, of: total };
    };
    try {
      const ports = { vault, clusterKey, onProgress, beginSecrets: () => cluster.begin(series) };
      return await replaceClusterKey(ports, replacement, holders, moveTo);
    } finally {
      this.#progress = null;
    }
  }
}

/**
 * Reconciles the cluster key's location with the log (domain/cluster/master-key-store.ts): moves the key, distributes it to
 * gateways that joined later, and loads the secrets that a move created.
 *
 * One gateway performs a move, and another continues if it fails. Anything that cannot be done now is retried at a
 * later poll.
 *
 * The location (`home`) is software or a token (an HSM).
 */

import { randomBytes } from 'node:crypto';
import { CLUSTER_STREAM, clusterDecider } from '#domain/cluster/cluster.ts';
import {
  KEY_STORE_STREAM,
  type KeyMove,
  type KeyStoreState,
  keyStoreDecider,
  listRecipientTokens,
  secretsVersion,
} from '#domain/cluster/master-key-store.ts';
import { findTokenKey, listClusterKeyHolders } from '#node/pki/keys/cluster-key-holders.ts';
import type { ClusterKeyHolder } from '#node/pki/keys/cluster-key-port.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { poll } from '#node/platform/runtime/poll.ts';
import { execute, loadState } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { type ClusterKey, clusterKeyName, purgeReplacedValues } from './cluster-key.ts';
import type { KeyRotator } from './key-rotator.ts';
import type { OwnToken } from './own-token.ts';

const POLL_MS = 2000;
/** A token can be initialised again, or restored from a copy, while the gateway runs. */
const RECHECK_MS = 30_000;
const MARKER_BYTES = 16; // The marker is random because the vault rejects a value that was erased before.
const JOB = 'key-replacement'; // The same lock as for the rotation after a gateway is removed.

/** This vault entry exists while a gateway's token lacks the cluster key. */
const keyRequestName = (node: string): string => `cluster-key-wanted/${node}`;

export interface MasterKeyJobPorts {
  readonly node: string;
  /** Raw X25519. */
  readonly nodeKey: Uint8Array;
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append' | 'vault'>;
  readonly token: OwnToken;
  readonly clusterKey: ClusterKey;
  readonly keyRotator: KeyRotator;
  readonly log: Log;
  isLeader(job: string): Promise<boolean>;
  /** Called when a new version of the cluster secrets has been started. */
  loadSecrets(keyVersion: number): Promise<void>;
}

interface Gateways {
  readonly holders: readonly ClusterKeyHolder[];
  /** The number of gateways removed from the cluster. */
  readonly removals: number;
}

export class MasterKeyJob {
  readonly #ports: MasterKeyJobPorts;
  #stopPolling: (() => Promise<void>) | null = null;
  #closed = false;
  /** The number of completed moves that this process has applied. */
  #movesApplied = 0;
  #problem = '';
  #checkedAtMs = performance.now();

  constructor(ports: MasterKeyJobPorts) {
    this.#ports = ports;
  }

  /** Why the last poll failed. Empty if it succeeded. */
  get problem(): string {
    return this.#problem;
  }

  start(): void {
    this.#stopPolling = poll(POLL_MS, () => this.poll());
  }

  async close(): Promise<void> {
    this.#closed = true;
    await this.#stopPolling?.();
  }

  async poll(): Promise<void> {
    try {
      if (performance.now() >= this.#checkedAtMs + RECHECK_MS) await this.#recheckToken();
      const state = await this.#ports.token.publish();
      if (state.home === 'token' || state.move) await this.#importOrRequestKey();
      else this.#ports.token.setHasClusterKey(true);
      if (state.move) await this.#move(state, state.move);
      else if (state.moveCount > this.#movesApplied) await this.#applyMove(state);
      if (!state.move && state.home === 'token') await this.#distribute(state);
      this.#report('');
    } catch (error) {
      if (typeof (error as { code?: unknown }).code !== 'string') throw error;
      if (!this.#closed) this.#report((error as Error).message);
    }
  }

  /** Makes the next poll look at the token again. */
  async #recheckToken(): Promise<void> {
    this.#checkedAtMs = performance.now();
    this.#ports.clusterKey.forgetImport();
    await this.#ports.token.forgetIfReplaced();
  }

  /** Logs each problem only once. */
  #report(problem: string): void {
    if (problem === this.#problem) return;
    this.#problem = problem;
    if (problem !== '')
      this.#ports.log.warn({ problem }, 'the cluster key is not yet in its configured store');
  }

  async #move(state: KeyStoreState, { number, to }: KeyMove): Promise<void> {
    const { node, ledger, keyRotator, log, isLeader } = this.#ports;
    if (!(await isLeader(JOB))) return;
    const { holders, removals } = await this.#loadGateways(state);
    // A token may have been swapped since the move was started.
    const unsuitable = state.tokens.find(
      (published) =>
        published.lacks?.to === 'seal' && holders.some((holder) => holder.node === published.node),
    );
    if (to === 'token' && unsuitable)
      throw new KeysError(
        'unavailable',
        `a token lacks ${unsuitable.lacks?.mechanism}, and cannot hold the cluster key: sealgate hsm move-in --dry-run`,
      );
    const keyVersion = secretsVersion(state, removals);
    const wrapped = await keyRotator.run({ replacement: `move-${number}`, keyVersion, holders, moveTo: to });
    const at = Date.now();
    const moveStartedEvent = (await ledger.readStream(KEY_STORE_STREAM)).findLast(
      ({ kind }) => kind === 'ClusterKeyMoveBegun',
    );
    const meta = {
      requestId: `key-move|${number}`,
      actor: `node/${node}`,
      reason: moveStartedEvent?.reason ?? '',
      atMs: at,
    };
    await execute(ledger, keyStoreDecider, KEY_STORE_STREAM, { type: 'EndKeyMove', number, at }, meta);
    log.info({ to, wrapped }, 'the cluster key was moved');
  }

  /** After a move: seals messages to the new keys, and purges the old ones from the database. */
  async #applyMove(state: KeyStoreState): Promise<void> {
    const { node, ledger, clusterKey, loadSecrets } = this.#ports;
    const { removals } = await this.#loadGateways(state);
    await clusterKey.refresh();
    await loadSecrets(secretsVersion(state, removals));
    await purgeReplacedValues(ledger.vault, node);
    this.#movesApplied = state.moveCount;
  }

  async #importOrRequestKey(): Promise<void> {
    const { node, ledger, clusterKey, token } = this.#ports;
    const hasKey = await clusterKey.importIntoToken();
    token.setHasClusterKey(hasKey);
    if (hasKey) return;
    await ledger.vault.put(keyRequestName(node), randomBytes(MARKER_BYTES), { onlyIfAbsent: true });
    throw new KeysError(
      'unavailable',
      'the HSM does not have the cluster key; another gateway will transfer it once its token trusts this one: run `sealgate hsm trust` there',
    );
  }

  /** Sends the key to gateways that joined later, or whose token was replaced. */
  async #distribute(state: KeyStoreState): Promise<void> {
    const { node, ledger, clusterKey, log } = this.#ports;
    const { holders } = await this.#loadGateways(state);
    const gateways = holders.map((holder) => holder.node);
    const allowed = listRecipientTokens(state, node, gateways).map((token) => token.node);
    for (const holder of holders.filter((item) => allowed.includes(item.node))) {
      const name = clusterKeyName(holder.node);
      const isRequested = (await ledger.vault.get(keyRequestName(holder.node))) !== null;
      if (!isRequested && (await ledger.vault.get(name))) continue;
      await clusterKey.refresh();
      await clusterKey.distribute([holder], clusterKey.keys);
      if (isRequested) await ledger.vault.delete(keyRequestName(holder.node));
      log.info({ gateway: holder.node }, 'cluster key transferred to the HSM of another gateway');
    }
  }

  async #loadGateways(state: KeyStoreState): Promise<Gateways> {
    const { node, nodeKey, ledger } = this.#ports;
    const cluster = await loadState(ledger, clusterDecider, CLUSTER_STREAM);
    return cluster.status === 'single'
      ? { holders: [{ node, nodeKey, tokenKey: findTokenKey(state, node) }], removals: 0 }
      : { holders: listClusterKeyHolders(cluster.members, state), removals: cluster.removed.length };
  }
}

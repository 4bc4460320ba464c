/** Replaces the cluster keys that a removed gateway knows. One gateway generates the new keys, and the others load them. */
import { CLUSTER_STREAM, clusterDecider, type FormedCluster } from '#domain/cluster/cluster.ts';
import { KEY_STORE_STREAM, keyStoreDecider, secretsVersion } from '#domain/cluster/master-key-store.ts';
import type { ClusterFile } from '#node/cluster/membership/cluster-file.ts';
import { listClusterKeyHolders } from '#node/pki/keys/cluster-key-holders.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { execute, loadState } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { GatewaysProjection } from '#projections/gateways.ts';

export interface KeyRotationPorts {
  readonly log: Log;
  readonly keys: Pick<KeysPort, 'rotateClusterKey' | 'refreshSecrets'>;
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
  readonly gateways: Pick<GatewaysProjection, 'needsKeyRotation'>;
  file(): ClusterFile;
  /** Whether this gateway is the leader for the job. */
  isLeader(job: string): Promise<boolean>;
}

export class ClusterKeyRotation {
  readonly #ports: KeyRotationPorts;
  /** The number of removals that the loaded cluster secrets account for. */
  #loadedRemovals = 0;

  constructor(ports: KeyRotationPorts) {
    this.#ports = ports;
  }

  /** Rejects with errors from the log, etcd or the `keys` process. Unfinished work is retried at the next poll. */
  async reconcile(cluster: FormedCluster): Promise<void> {
    await this.#rotate(cluster);
    await this.#refreshSecrets(cluster);
  }

  /** Replaces the cluster key if a removed gateway knows it. */
  async #rotate({ members, removed }: FormedCluster): Promise<void> {
    const { gateways, keys, ledger } = this.#ports;
    const file = this.#ports.file();
    const lastRemoved = removed.at(-1);
    const isNeeded = members.some(({ node }) => node === file.node) && gateways.needsKeyRotation;
    if (!isNeeded || lastRemoved === undefined || !(await this.#ports.isLeader('key-replacement'))) return;
    const rotation = `after-${removed.length}`;
    const keyStore = await loadState(ledger, keyStoreDecider, KEY_STORE_STREAM);
    const holders = listClusterKeyHolders(members, keyStore);
    await keys.rotateClusterKey({
      replacement: rotation,
      keyVersion: secretsVersion(keyStore, removed.length),
      holders,
    });
    const atMs = Date.now();
    const meta = { requestId: `key-replacement|${rotation}`, actor: `node/${file.node}`, atMs };
    const command = { type: 'RecordKeyRotation', rotation, at: atMs } as const;
    const reason = `${lastRemoved} was removed`;
    await execute(ledger, clusterDecider, CLUSTER_STREAM, command, { ...meta, reason });
    this.#ports.log.info({ replacement: rotation }, 'the cluster key was replaced');
  }

  /** Loads the new version of the secrets that another gateway may have created after a removal, so that messages are sealed to it. */
  async #refreshSecrets({ removed }: FormedCluster): Promise<void> {
    const { gateways, keys, ledger } = this.#ports;
    if (gateways.needsKeyRotation || this.#loadedRemovals === removed.length) return;
    const keyStore = await loadState(ledger, keyStoreDecider, KEY_STORE_STREAM);
    await keys.refreshSecrets({ keyVersion: secretsVersion(keyStore, removed.length) });
    this.#loadedRemovals = removed.length;
  }
}

/** Replacements of the cluster key that this process carries out: one after the other, and how far the running one is. */
import type { KeyHome } from '#domain/cluster/key-home.ts';
import type { ClusterKeyHolder } from '#node/pki/keys/cluster-key-port.ts';
import type { VaultPort } from '#node/storage/ledger/port.ts';
import type { ClusterKey } from './cluster-key.ts';
import type { ClusterSecrets } from './cluster-secrets.ts';
import { replaceClusterKey } from './replace-cluster-key.ts';

export interface WantedReplacement {
  readonly replacement: string;
  /** Of the cluster's own secrets: the one that is begun. */
  readonly series: number;
  readonly holders: readonly ClusterKeyHolder[];
  /** Null: the key lies where it does. */
  readonly moveTo: KeyHome | null;
}

export class KeyReplacing {
  readonly #parts: { vault: VaultPort; clusterKey: ClusterKey; cluster: ClusterSecrets };
  #last: Promise<unknown> = Promise.resolve();
  #progress: { done: number; of: number } | null = null;

  constructor(parts: { vault: VaultPort; clusterKey: ClusterKey; cluster: ClusterSecrets }) {
    this.#parts = parts;
  }

  get progress(): { done: number; of: number } | null {
    return this.#progress;
  }

  /** The number of values that were wrapped anew. */
  run(wanted: WantedReplacement): Promise<number> {
    const running = this.#last.then(() => this.#runNow(wanted));
    this.#last = running.catch(() => {});
    return running;
  }

  async #runNow({ replacement, series, holders, moveTo }: WantedReplacement): Promise<number> {
    const { vault, clusterKey, cluster } = this.#parts;
    const onProgress = (done: number, of: number): void => {
      this.#progress = { done, of };
    };
    try {
      const ports = { vault, clusterKey, onProgress, beginSecrets: () => cluster.begin(series) };
      return await replaceClusterKey(ports, replacement, holders, moveTo);
    } finally {
      this.#progress = null;
    }
  }
}

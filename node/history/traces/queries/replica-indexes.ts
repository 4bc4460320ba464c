/** The indexes of other gateways' traces, by origin. Replicas appear and expire at run time. */

import { rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { listFileNames } from '#node/cluster/shadow/owner/local-messages.ts';
import type { TraceFolders, TraceIndex } from '#node/history/traces/search-index/trace-index.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { ORIGIN_PATTERN } from '#node/storage/history/copy-layout.ts';
import type { TraceExpiry } from '#node/storage/trace/expiry.ts';

export class ReplicaIndexes {
  readonly #layout: Layout;
  readonly #openIndex: (folders: TraceFolders) => Promise<TraceIndex>;
  readonly #onExpired: (origin: string) => void;
  readonly #indexes = new Map<string, Promise<TraceIndex>>();
  /** The replica that is being deleted, and must not be opened again. */
  #removingOrigin: string | null = null;
  #isClosed = false;

  constructor(
    layout: Layout,
    openIndex: (folders: TraceFolders) => Promise<TraceIndex>,
    onExpired: (origin: string) => void,
  ) {
    this.#layout = layout;
    this.#openIndex = openIndex;
    this.#onExpired = onExpired;
  }

  /** First opens the replicas that have appeared on disk. */
  async list(): Promise<[string, TraceIndex][]> {
    if (this.#isClosed) throw new Error('the traces are closed');
    const { traceReplicas, traceReplicaIndexes } = this.#layout;
    for (const origin of [traceReplicas, traceReplicaIndexes].flatMap(listFileNames))
      if (ORIGIN_PATTERN.test(origin) && origin !== this.#removingOrigin) this.create(origin);
    return Promise.all(
      [...this.#indexes].map(async ([origin, index]): Promise<[string, TraceIndex]> => [origin, await index]),
    );
  }

  /** Does nothing if the index is already open. */
  create(origin: string): void {
    if (!this.#isClosed && !this.#indexes.has(origin))
      this.#indexes.set(origin, this.#openIndex(this.#folders(origin)));
  }

  /** Deletes the whole replica once it is empty and its gateway has been inactive for the retention period. */
  async expire(origin: string, index: TraceIndex, expiry: TraceExpiry): Promise<void> {
    if (await index.expire(expiry)) return;
    const replica = this.#folders(origin);
    const offsetFiles = listFileNames(replica.journals).filter((name) => name.endsWith('.at'));
    if (offsetFiles.some((name) => statSync(join(replica.journals, name)).mtimeMs >= expiry.beforeMs)) return;
    rmSync(replica.journals, { recursive: true, force: true });
    this.#removingOrigin = origin;
    this.#indexes.delete(origin);
    await index.close().finally(() => {
      rmSync(replica.index, { recursive: true, force: true });
      this.#removingOrigin = null;
    });
    this.#onExpired(origin);
  }

  stopOpening(): void {
    this.#isClosed = true;
  }

  /** For closing them, after `stopOpening`. */
  opened(): Iterable<Promise<TraceIndex>> {
    return this.#indexes.values();
  }

  #folders(origin: string): TraceFolders {
    return {
      journals: join(this.#layout.traceReplicas, origin),
      index: join(this.#layout.traceReplicaIndexes, origin),
    };
  }
}

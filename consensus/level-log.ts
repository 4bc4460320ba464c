/**
 * Base class of the embedded and the replicated log: all reads of the local store and its side data.
 *
 *   LevelLog = LevelStore (disk) + tail, snapshots, checkpoints, scrub, purge
 *
 * A damaged log still opens. Its intact part can be read, writes are rejected, and `status` reports the damage.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { Checkpoints, type LogClock, SYSTEM_CLOCK } from './checkpoints.ts';
import type {
  AppendResult,
  ExpectedVersion,
  Head,
  LogStatus,
  NewEvent,
  Position,
  SnapshotStore,
  StoredEvent,
  Subscription,
} from './event-log.ts';
import { readVerifiedChunks, streamEvents } from './level-read.ts';
import type { LevelStore, StoreOptions } from './level-store.ts';
import type { LocalLog, VaultStore } from './local-log.ts';
import { copyLog, type LogChunk } from './log-copy.ts';
import { Purge } from './purge.ts';
import { type ScrubReport, scrubStore } from './scrub.ts';
import { type SignedHead, signHead } from './signed-head.ts';
import type { KeyRing, Signer } from './signing.ts';
import { createSnapshotStore } from './snapshot-files.ts';
import { followTail } from './tail.ts';

const MAX_POSITION: Position = 2n ** 64n - 1n;
const SCRUB_PAUSE_FACTOR = 9; // Limits a scrub to a tenth of a core, so that it does not delay mail.
const SCRUB_PAUSE_MS_MAX = 1000;

export interface LevelLogOptions extends StoreOptions {
  /** Signs the events appended by this gateway. */
  readonly signer: Signer;
  /** Resolves the keys that may sign events. */
  readonly keys: KeyRing;
  readonly clock?: LogClock;
}

export interface LevelLogParts {
  readonly store: LevelStore;
  readonly checkpoints: Checkpoints;
  readonly closing: AbortController;
}

export abstract class LevelLog implements LocalLog {
  readonly snapshots: SnapshotStore;
  readonly checkpoints: Pick<Checkpoints, 'list'>;
  readonly notices: readonly string[];
  abstract readonly vault: VaultStore;
  protected readonly store: LevelStore;
  protected readonly closing: AbortController;
  protected readonly purger: Purge;
  readonly #options: LevelLogOptions;

  protected constructor(options: LevelLogOptions, parts: LevelLogParts) {
    this.#options = options;
    this.store = parts.store;
    this.closing = parts.closing;
    this.checkpoints = parts.checkpoints;
    this.notices = parts.store.notices;
    this.snapshots = createSnapshotStore(options.folder, parts.store);
    this.purger = new Purge(parts.store, {
      folder: options.folder,
      closed: parts.closing.signal,
      prepare: () => this.syncVault(),
    });
  }

  protected static async createParts(store: LevelStore, options: LevelLogOptions): Promise<LevelLogParts> {
    const closing = new AbortController();
    const { clusterId, signer, clock = SYSTEM_CLOCK } = options;
    const checkpoints = await Checkpoints.start(store, { clusterId, signer, clock }, closing.signal);
    return { store, checkpoints, closing };
  }

  abstract append(
    batch: readonly NewEvent[],
    options: { expect: ExpectedVersion; signal?: AbortSignal },
  ): Promise<AppendResult>;
  abstract head(level: 'local' | 'quorum'): Promise<Head>;
  abstract status(): LogStatus;
  abstract close(): Promise<void>;

  async *read(from: Position, to: Position = MAX_POSITION): AsyncGenerator<StoredEvent> {
    for await (const events of readVerifiedChunks(this.store, from, to)) yield* events;
  }

  readChunks(from: Position, to: Position = MAX_POSITION): AsyncGenerator<StoredEvent[]> {
    return readVerifiedChunks(this.store, from, to);
  }

  readStream(stream: string): AsyncGenerator<StoredEvent> {
    return streamEvents(this.store, stream);
  }

  subscribe(from: Position, handler: (event: StoredEvent) => Promise<void> | void): Subscription {
    return followTail(this.store, from, handler, this.closing.signal);
  }

  signExport(statement?: string): SignedHead {
    const { clusterId, signer, clock = SYSTEM_CLOCK } = this.#options;
    return signHead('export', this.store.state, { clusterId, signer, atMs: clock.nowMs(), statement });
  }

  copy(): AsyncGenerator<LogChunk> {
    return copyLog(this.store);
  }

  lastRedaction(): Position {
    return this.store.lastRedaction;
  }

  purge(): Promise<void> {
    return this.purger.run();
  }

  scrub(options: { throttled: boolean }): Promise<ScrubReport> {
    const { signal } = this.closing;
    const throttle = async (elapsedMs: number): Promise<void> => {
      signal.throwIfAborted();
      if (!options.throttled) return;
      const pauseMs = Math.min(elapsedMs * SCRUB_PAUSE_FACTOR, SCRUB_PAUSE_MS_MAX);
      await sleep(pauseMs, undefined, { signal, ref: false });
    };
    const knownHead = (): Position | null => {
      const { localHead, quorumHead } = this.status();
      return quorumHead === null || quorumHead > localHead ? quorumHead : localHead;
    };
    const { folder, keys } = this.#options;
    return scrubStore(this.store, { folder, keys, knownHead, throttle });
  }

  /** Applies the vault changes of other gateways, if there are any. */
  protected async syncVault(): Promise<void> {}

  protected localHead(): Head {
    const { position, hash, generation } = this.store.state;
    return { position, hash, generation };
  }
}

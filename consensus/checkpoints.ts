/**
 * Signed checkpoints of the log: one every CHECKPOINT_EVENTS events, or CHECKPOINT_MS after a change.
 *
 * They are stored in the same LevelDB as the events, under `c` plus the position (level-keys.ts), and are covered by
 * the state digest. A checkpoint is not an event, because signing the log must neither extend it nor wait for a quorum.
 */
import { LogError, type Position } from './event-log.ts';
import { checkpointKey, parseCheckpointKey, sideRange } from './level-keys.ts';
import type { LevelStore } from './level-store.ts';
import { decodeSideEntry } from './side-entry.ts';
import { decodeSignedHead, encodeSignedHead, type SignedHead, signHead } from './signed-head.ts';
import type { Signer } from './signing.ts';

const CHECKPOINT_EVENTS = 1000n; // The most events that an auditor must trust on the hash chain alone.
const CHECKPOINT_MS = 60_000;

/** Injected so that tests control time. */
export interface LogClock {
  /** Wall clock in Unix milliseconds. Used for timestamps only, never for decisions. */
  nowMs(): number;
  /** Monotonic milliseconds. */
  elapsedMs(): number;
  /** Runs `run` once after `delayMs`. Returns a function that cancels it. */
  schedule(delayMs: number, run: () => void): () => void;
}

export const SYSTEM_CLOCK: LogClock = {
  nowMs: () => Date.now(),
  elapsedMs: () => performance.now(),
  schedule: (delayMs, run) => {
    const timer = setTimeout(run, delayMs).unref();
    return () => clearTimeout(timer);
  },
};

type CheckpointContext = { clusterId: string; signer: Signer; clock: LogClock };

export class Checkpoints {
  readonly #store: LevelStore;
  readonly #context: CheckpointContext;
  readonly #closed: AbortSignal;
  #lastPosition: Position = 0n;
  #cancelTimer: (() => void) | null = null;

  private constructor(store: LevelStore, context: CheckpointContext, closed: AbortSignal) {
    this.#store = store;
    this.#context = context;
    this.#closed = closed;
  }

  /** Continues from the last stored checkpoint until `closed` aborts. */
  static async start(
    store: LevelStore,
    context: CheckpointContext,
    closed: AbortSignal,
  ): Promise<Checkpoints> {
    const checkpoints = new Checkpoints(store, context, closed);
    const last = await store.db.lastEntry(sideRange('checkpoints'));
    if (last) checkpoints.#lastPosition = parseCheckpointKey(last[0]);
    void checkpoints.#follow();
    return checkpoints;
  }

  /** Stored checkpoints at or after `from`, in order. */
  async list(from: Position, limit: number): Promise<SignedHead[]> {
    const range = { gte: checkpointKey(from), lt: sideRange('checkpoints').lt };
    const entries = await this.#store.db.entries(range, limit);
    return entries.map(([key, stored]) => {
      const checkpoint = decodeSignedHead(decodeSideEntry(key, stored));
      if (!checkpoint)
        throw new LogError('log-damaged', 'a stored checkpoint is malformed', parseCheckpointKey(key));
      return checkpoint;
    });
  }

  async #follow(): Promise<void> {
    while (!this.#closed.aborted) {
      const headMoved = this.#store.waitForChange();
      const uncoveredEvents = this.#store.state.position - this.#lastPosition;
      if (uncoveredEvents >= CHECKPOINT_EVENTS) await this.#writeCheckpoint();
      else if (uncoveredEvents > 0n && !this.#cancelTimer) {
        this.#cancelTimer = this.#context.clock.schedule(CHECKPOINT_MS, () => void this.#writeCheckpoint());
      }
      await headMoved;
    }
    this.#cancelTimer?.();
  }

  async #writeCheckpoint(): Promise<void> {
    this.#cancelTimer?.();
    this.#cancelTimer = null;
    const { clusterId, signer, clock } = this.#context;
    try {
      this.#lastPosition = await this.#store.write(async () => {
        const { state } = this.#store;
        if (this.#closed.aborted || state.position <= this.#lastPosition)
          return { change: null, result: this.#lastPosition };
        const checkpoint = signHead('checkpoint', state, { clusterId, signer, atMs: clock.nowMs() });
        const key = checkpointKey(state.position);
        const sideChanges = [{ space: 'checkpoints' as const, key, value: encodeSignedHead(checkpoint) }];
        return { change: { events: [], sideChanges }, result: state.position };
      });
    } catch (error) {
      // The store reports the cause in its status, and the next change triggers a retry.
      if (!(error instanceof LogError)) throw error;
    }
  }
}

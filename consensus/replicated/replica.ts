/**
 * The replication core: one gateway's replica of the quorum's log, on an abstract store.
 *
 *   appends ─▶ ReplicatedSequencer ─▶ quorum ─▶ QuorumTail ─▶ Applier ─▶ local log
 *                     └──────── txn response ──────────────────┘
 */
import type { LogClock } from '../checkpoints.ts';
import { StreamVersions } from '../event-group.ts';
import {
  type AppendResult,
  type ExpectedVersion,
  type Head,
  LogError,
  type NewEvent,
  type Position,
  type StoredEvent,
  type WriteBlocker,
} from '../event-log.ts';
import type { KeyValueQuorum } from '../key-value-quorum.ts';
import type { PeerLog } from '../peer-log.ts';
import type { Signer } from '../signing.ts';
import { AppendFairness } from './append-fairness.ts';
import { Applier, type OnStored } from './applier.ts';
import type { SegmentPorts } from './import-segments.ts';
import { QuorumEvents } from './quorum-events.ts';
import { QuorumTail } from './quorum-tail.ts';
import { QuorumView } from './quorum-view.ts';
import type { ReplicaStore } from './replica-store.ts';
import { ReplicatedSequencer } from './replicated-sequencer.ts';
import { TamperMonitor } from './tamper-monitor.ts';
import type { ReplicationTiming } from './timing.ts';

export interface ReplicaOptions extends Pick<SegmentPorts, 'verify' | 'decodeNext' | 'changesKeys'> {
  readonly quorum: KeyValueQuorum;
  readonly peers: PeerLog;
  readonly store: ReplicaStore;
  readonly clusterId: string;
  /** The highest generation that this gateway has seen. */
  readonly generation: number;
  readonly signer: Signer;
  /** Whether this gateway may write an event at that position. */
  readonly mayWrite: (position: Position) => boolean;
  readonly onStored: OnStored;
  readonly clock: LogClock;
  /** Returns a number in [0, 1), for retry jitter. */
  readonly random: () => number;
  readonly timing: ReplicationTiming;
}

export class Replica {
  readonly view: QuorumView;
  readonly tail: QuorumTail;
  readonly tamperMonitor: TamperMonitor;
  readonly #sequencer: ReplicatedSequencer;
  readonly #store: ReplicaStore;
  readonly #applier: Applier;

  constructor(options: ReplicaOptions) {
    const { quorum, store, clock, timing, signer, random } = options;
    const versions = new StreamVersions();
    const fairness = new AppendFairness(signer.node, random);
    const view = new QuorumView({ ...options, pollTimeoutMs: timing.pollTimeoutMs });
    const events = new QuorumEvents(quorum, view, timing.txnTimeoutMs);
    const tamperMonitor = new TamperMonitor({ quorum, store, view, events, timeoutMs: timing.txnTimeoutMs });
    const onStored: OnStored = (stored) => {
      for (const { node } of stored) fairness.recordAppend(node, clock.elapsedMs());
      options.onStored(stored);
    };
    const applier = new Applier(store, versions, onStored);
    const verify = (event: StoredEvent): boolean | Promise<boolean> =>
      this.#sequencer.isOwn(event) || options.verify(event);
    const shared = { ...options, view, events, applier, tamperMonitor };
    this.#store = store;
    this.#applier = applier;
    this.view = view;
    this.tamperMonitor = tamperMonitor;
    this.tail = new QuorumTail({ ...shared, verify, pollMs: timing.pollMs });
    this.#sequencer = new ReplicatedSequencer({ ...shared, tail: this.tail, versions, fairness });
  }

  /** Resolves after the first poll of the quorum, whatever its outcome. */
  start(): Promise<void> {
    return this.tail.start();
  }

  append(batch: readonly NewEvent[], expect: ExpectedVersion, signal?: AbortSignal): Promise<AppendResult> {
    return this.#sequencer.append(batch, expect, signal);
  }

  /** The quorum's current head. Rejects with `no-quorum` or `fenced`. */
  async quorumHead(): Promise<Head> {
    const { view } = this;
    await view.refresh();
    if (view.fencedReason !== '') throw new LogError('fenced', view.fencedReason);
    if (!view.head || view.problem !== '') throw new LogError('no-quorum', view.problem);
    const { position, hash, generation } = view.head;
    return { position, hash, generation };
  }

  /** Stores the events that the quorum has now, and passes them to `onStored`. False if that is not possible yet. */
  async catchUp(): Promise<boolean> {
    await this.view.refresh();
    const { head, problem } = this.view;
    if (!head || problem !== '') return false;
    await this.tail.advance();
    const isReached = this.#store.head.position >= head.position;
    await this.#applier.idle();
    return isReached;
  }

  /** Why appends are blocked, ignoring problems of the store itself; empty if they are not. */
  get problem(): string {
    return this.view.problem || (this.tail.blocked?.reason ?? '');
  }

  /** `problem` as a code. */
  get writeBlocker(): WriteBlocker | null {
    return this.view.writeBlocker ?? (this.tail.blocked ? 'quorum-altered' : null);
  }

  async close(): Promise<void> {
    await this.#sequencer.close();
    await this.tail.close();
  }
}

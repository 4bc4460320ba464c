/**
 * This gateway's view of the quorum's log: its generation, head and floor, and whether a majority responds. A
 * generation is the life of one etcd cluster, and the floor is the last event trimmed from etcd.
 *
 * Heads arrive from responses, polls and the watch, late and in any order, so only a newer revision counts. A head that
 * no honest gateway would write (deleted, moved backwards, or with a different hash at the same position) is reported
 * and never followed.
 */
import { isDeepStrictEqual } from 'node:util';
import type { LogClock } from '../checkpoints.ts';
import { formatNoQuorum, type Head, QUORUM_NOT_REACHED, type WriteBlocker } from '../event-log.ts';
import {
  type KeyValue,
  type KeyValueQuorum,
  QuorumError,
  rangeValues,
  readOnlyTxn,
} from '../key-value-quorum.ts';
import { decodeHead, decodeMeta, FLOOR, HEAD, META } from './quorum-keys.ts';

export interface QuorumHead extends Head {
  /** The next append compares against this revision. */
  readonly revision: bigint;
}

export interface QuorumViewOptions {
  readonly quorum: KeyValueQuorum;
  readonly clusterId: string;
  /** The highest generation that this gateway has seen. An older one is rejected. */
  readonly generation: number;
  readonly pollTimeoutMs: number;
  readonly clock: LogClock;
}

export class QuorumView {
  readonly #options: QuorumViewOptions;
  #meta: { generation: number; revision: bigint } | null = null;
  #head: QuorumHead | null = null;
  #floor: Head | null = null;
  #floorRevision = 0n;
  #tamperReason = '';
  #fencedReason: string | null = null;
  #noQuorumReason = QUORUM_NOT_REACHED;
  /** When the quorum was last healthy. */
  #healthyAtMs: number;

  constructor(options: QuorumViewOptions) {
    this.#options = options;
    this.#healthyAtMs = options.clock.elapsedMs();
  }

  /** The newest head; null before the first poll and when fenced. */
  get head(): QuorumHead | null {
    return this.#head;
  }

  /** The last event that has been trimmed from the quorum. */
  get floor(): Head | null {
    return this.#floor;
  }

  /** The quorum's generation or the highest seen, whichever is greater. */
  get generation(): number {
    return Math.max(this.#meta?.generation ?? 0, this.#options.generation);
  }

  /** Revision of the generation's metadata, which every append compares. */
  get metaRevision(): bigint {
    return this.#meta?.revision ?? 0n;
  }

  /** Why this gateway is excluded from the quorum's generation; empty if it is not. */
  get fencedReason(): string {
    return this.#fencedReason ?? '';
  }

  /** Why the quorum does not accept our appends; empty if it does. */
  get problem(): string {
    return this.#fencedReason ?? (this.#noQuorumReason || this.#tamperReason);
  }

  /** `problem` as a code; null if there is none. */
  get writeBlocker(): WriteBlocker | null {
    if (this.#fencedReason !== null) return 'fenced';
    if (this.#noQuorumReason !== '') return 'no-quorum';
    return this.#tamperReason === '' ? null : 'quorum-altered';
  }

  /** How long the problem has lasted, in milliseconds; 0 if there is none. */
  get problemDurationMs(): number {
    return this.problem === '' ? 0 : this.#options.clock.elapsedMs() - this.#healthyAtMs;
  }

  /** Records that a majority has responded. */
  recordContact(): void {
    this.#noQuorumReason = '';
    this.#updateHealthyAt();
  }

  /** Reads the current generation, head and floor from the quorum. Returns the revision, or null if there is no response. */
  async refresh(): Promise<bigint | null> {
    const { quorum, pollTimeoutMs } = this.#options;
    const previousRevision = this.#head?.revision ?? 0n;
    try {
      const txn = readOnlyTxn([{ key: META }, { key: HEAD }, { key: FLOOR }]);
      const { results, revision } = await quorum.txn(txn, { timeoutMs: pollTimeoutMs });
      const [meta, head, floor] = results.map((result) => rangeValues(result)[0]);
      this.recordContact();
      this.#checkMeta(meta);
      if (floor) this.observeFloor(floor);
      if (revision < previousRevision)
        this.#reportTampering('the quorum has lost changes that it had acknowledged');
      else if (head) this.observeHead(head);
      else if (meta) this.#reportTampering('the head is gone from the quorum');
      return revision;
    } catch (error) {
      if (!(error instanceof QuorumError)) throw error;
      if (error.code === 'fenced') this.#fence(error.message);
      else this.#noQuorumReason = formatNoQuorum(error.message);
      return null;
    }
  }

  observeHead({ value, modRevision }: KeyValue): void {
    const previous = this.#head;
    if (this.#fencedReason !== null || (previous && modRevision <= previous.revision)) return;
    const head = decodeHead(value);
    const problem = head ? findHeadProblem(head, previous) : 'the head in the quorum cannot be read';
    this.#tamperReason = problem;
    if (!head || problem !== '') return;
    this.#head = { ...head, revision: modRevision };
    this.#updateHealthyAt();
  }

  /** Records a head written by our own transaction. */
  recordOwnHead(head: QuorumHead): void {
    if (this.#fencedReason !== null || (this.#head && head.revision <= this.#head.revision)) return;
    this.#head = head;
  }

  observeFloor({ value, modRevision }: KeyValue): void {
    const floor = decodeHead(value);
    if (!floor || modRevision <= this.#floorRevision) return;
    if (this.#floor && floor.position < this.#floor.position) return;
    this.#floor = floor;
    this.#floorRevision = modRevision;
  }

  /** Checks the generation metadata in a response. */
  #checkMeta(entry: KeyValue | undefined): void {
    const meta = entry && decodeMeta(entry.value);
    const { clusterId, generation } = this.#options;
    if (!entry) this.#reportTampering('the quorum holds no log yet');
    else if (!meta) this.#reportTampering("the quorum's log has a format that this version does not support");
    else if (meta.clusterId !== clusterId)
      this.#fence(`the quorum belongs to another cluster, ${meta.clusterId}`);
    else if (meta.generation < generation) {
      this.#fence(`the quorum is at generation ${meta.generation}, this gateway has seen ${generation}`);
    } else if (!this.#meta) this.#meta = { generation: meta.generation, revision: entry.modRevision };
    else if (!isDeepStrictEqual(this.#meta, { generation: meta.generation, revision: entry.modRevision })) {
      this.#fence(
        `generation ${meta.generation} has begun while this gateway was in ${this.#meta.generation}`,
      );
    }
  }

  #reportTampering(reason: string): void {
    this.#tamperReason = reason;
  }

  #fence(reason: string): void {
    this.#fencedReason = reason;
    this.#head = null; // That history must not be followed.
  }

  #updateHealthyAt(): void {
    if (this.problem === '') this.#healthyAtMs = this.#options.clock.elapsedMs();
  }
}

/** Why `head` cannot follow `previous`; empty if it can. */
function findHeadProblem(head: Head, previous: Head | null): string {
  if (!previous) return '';
  if (head.position < previous.position)
    return `the head in the quorum went back from ${previous.position} to ${head.position}`;
  if (head.position === previous.position && Buffer.compare(head.hash, previous.hash) !== 0)
    return `the head in the quorum is another event ${head.position}`;
  return '';
}

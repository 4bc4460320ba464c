/**
 * The event log interface used by all higher layers. It has an embedded and a replicated implementation.
 *
 * `consensus/` deals only with bytes and their order; payloads are opaque here. Positions are 1-based and contiguous.
 * Events are never removed, and only a redaction (redaction.ts) changes them.
 */
export type Position = bigint;

/** An event to be appended. `id` makes the append idempotent: repeating the same ids returns the same result. */
export interface NewEvent {
  /** A UUID chosen by the writer, one per event. */
  readonly id: string;
  /** The consistency unit, e.g. `certificate/3f9a…`. */
  readonly stream: string;
  /** Event kind, past tense, e.g. `CertificateIssued`. */
  readonly kind: string;
  /** Schema version of the payload. */
  readonly schema: number;
  /** Wall-clock time of the command in Unix milliseconds, never the time of a replay. */
  readonly atMs: number;
  /** `operator/<id>`, `node/<id>` or `system`. */
  readonly actor: string;
  /** The reason given by the operator; empty if none was required. */
  readonly reason: string;
  /** Canonical JSON, UTF-8. At most PAYLOAD_BYTES_MAX. */
  readonly payload: Uint8Array;
}

export interface StoredEvent extends NewEvent {
  readonly position: Position;
  /** Starts at 1 and increases each time the cluster is recovered from a lost majority. */
  readonly generation: number;
  /** 1-based index of the event within its stream. */
  readonly version: number;
  /** The gateway that recorded it. */
  readonly node: string;
  /** SHA-256 of the previous event; 32 zero bytes at position 1. */
  readonly prev: Uint8Array;
  /** SHA-256 over the canonical encoding of all fields but `hash` and `signature`. */
  readonly hash: Uint8Array;
  /** Ed25519 signature of `hash` by `node`. */
  readonly signature: Uint8Array;
  /** The position of the last redaction event that changed it. `hash` and `signature` are then those of the original. */
  readonly redacted?: Position;
}

/** New content for an event. `redacted` is as it was when the event was read, so that no other redaction is undone. */
export type RedactedContent = Pick<
  StoredEvent,
  'position' | 'redacted' | 'stream' | 'actor' | 'reason' | 'payload'
>;

/** `version` 0 = the stream must not exist yet. */
export type ExpectedVersion =
  { readonly stream: string; readonly version: number } | { readonly head: Position } | 'any';

export interface Head {
  readonly position: Position;
  readonly hash: Uint8Array;
  readonly generation: number;
}

export interface AppendResult {
  readonly first: Position;
  readonly last: Position;
  /** True if these ids were already recorded. `first` and `last` then refer to the original append. */
  readonly repeated: boolean;
}

export interface Subscription {
  /** Rejects when the handler threw or the log is damaged; resolves after `stop`. */
  readonly done: Promise<void>;
  stop(): void;
}

/**
 * What blocks appends: `disk` (the local store), `no-quorum` (no response from a majority), `fenced` (another cluster
 * or a newer generation), or `quorum-altered` (the quorum's data contradicts its earlier state).
 */
export type WriteBlocker = 'disk' | 'no-quorum' | 'fenced' | 'quorum-altered';

export interface LogStatus {
  readonly mode: 'single' | 'voter' | 'client';
  readonly generation: number;
  readonly localHead: Position;
  readonly quorumHead: Position | null;
  readonly writable: boolean;
  /** Operator-facing reason why the log is not writable; empty if it is. */
  readonly reason: string;
  /** The reason as a code; null if the log is writable. */
  readonly writeBlocker: WriteBlocker | null;
  /** A warning for operators that does not block appends; empty if there is none. */
  readonly notice: string;
  /** First damaged position the scrub or a read found, or null. */
  readonly damagedAt: Position | null;
}

export interface EventLog {
  /**
   * Appends a batch atomically. Resolves once it is durable (fdatasync on a single gateway, quorum fsync in a cluster)
   * and readable locally. Throws LogError: `version-conflict`, `no-quorum` (definitely not applied), `unresolved`
   * (outcome unknown; retry with the same ids), `fenced`, `too-large`, `quota-full` or `log-damaged`.
   */
  append(
    batch: readonly NewEvent[],
    options: { expect: ExpectedVersion; signal?: AbortSignal },
  ): Promise<AppendResult>;
  /** Reads and verifies [from, to] from the local store. Throws `log-damaged` at a gap or a hash mismatch. */
  read(from: Position, to?: Position): AsyncIterable<StoredEvent>;
  /** One stream's events in order, verified. */
  readStream(stream: string): AsyncIterable<StoredEvent>;
  /** Tails the local log from any position, in order and without gaps. The handler's promise provides back-pressure. */
  subscribe(from: Position, handler: (event: StoredEvent) => Promise<void> | void): Subscription;
  head(level: 'local' | 'quorum'): Promise<Head>;
  readonly snapshots: SnapshotStore;
  status(): LogStatus;
  close(): Promise<void>;
}

/** Projection state at a position, so that startup need not replay everything. The log itself stays complete. */
export interface SnapshotStore {
  save(name: string, head: Head, data: Uint8Array): Promise<void>;
  /** Returns null if the snapshot is missing or damaged, its head is not on this log's chain, or it predates a redaction. */
  load(name: string): Promise<{ head: Head; data: Uint8Array } | null>;
}

export type LogErrorCode =
  'version-conflict' | 'no-quorum' | 'unresolved' | 'fenced' | 'too-large' | 'quota-full' | 'log-damaged';

export class LogError extends Error {
  readonly code: LogErrorCode;
  /** The actual version or position, where relevant. */
  readonly actual: bigint | null;
  constructor(code: LogErrorCode, message: string, actual: bigint | null = null) {
    super(message);
    this.name = 'LogError';
    this.code = code;
    this.actual = actual;
  }
}

export const PAYLOAD_BYTES_MAX = 1024 * 1024; // Must fit one etcd transaction (1.5 MiB). A PKCS#12 chain is below 64 KiB.
export const BATCH_EVENTS_MAX = 100; // etcd allows 128 operations in one transaction.
export const BATCH_BYTES_MAX = 8 * 1024 * 1024; // Total payload of one batch. Well below the frame limit for calls to the ledger.

export const QUORUM_NOT_REACHED = 'the quorum was not reached yet';
export const formatNoQuorum = (cause: string): string => `no quorum: ${cause}`;

/** The code `no-quorum` also covers other reasons to try again later, such as a pending upgrade. */
export const isMajorityMissing = (reason: string): boolean =>
  reason === QUORUM_NOT_REACHED || reason.startsWith(formatNoQuorum(''));

/**
 * The interface of the `ledger` process: the event log and the vault. The vault stores wrapped keys next to the event
 * log; unlike events, its entries can be erased.
 *
 * Errors: the LogError codes of consensus/event-log.ts as IpcError codes, and `disconnected`.
 */
import type {
  AppendResult,
  ExpectedVersion,
  Head,
  LogStatus,
  NewEvent,
  Position,
  RedactedContent,
  SnapshotStore,
  StoredEvent,
  Subscription,
} from '#consensus/event-log.ts';
import type { RedactionMeta } from '#consensus/redact-events.ts';
import type { SignedHead } from '#consensus/signed-head.ts';
import type { OfflinePort } from './offline-port.ts';

export interface LedgerPort {
  append(batch: readonly NewEvent[], expect: ExpectedVersion): Promise<AppendResult>;
  /**
   * Gives events new content on every gateway. Returns the position of the last redaction event, or null if nothing
   * differs. To rename a stream, list all its events with a name that is not in use. After `version-conflict`, read the
   * events again and repeat.
   */
  redact(changes: readonly RedactedContent[], meta: RedactionMeta): Promise<Position | null>;
  /** The position of the last redaction event, or 0. Whatever was derived from the log before it must be discarded. */
  lastRedaction(): Promise<Position>;
  /** Resolves when no file of this gateway's log contains what has been redacted. */
  purge(): Promise<void>;
  /** Every event of one stream, in order. */
  readStream(stream: string): Promise<readonly StoredEvent[]>;
  /** Events [from, from + limit), fewer at the end of the log. */
  read(from: Position, limit: number): Promise<readonly StoredEvent[]>;
  /**
   * Follows the log from `from` in batches, resuming automatically after a ledger restart. `caughtUp` is true if the
   * batch's last event was the head at that moment. If there are no events from `from` on, the first batch is empty
   * with `caughtUp` set, so that a reader of an empty log knows that it is ready.
   */
  subscribe(
    from: Position,
    handler: (batch: { events: readonly StoredEvent[]; caughtUp: boolean }) => Promise<void> | void,
  ): Subscription;
  /** The head of the local copy. `quorum` asks the cluster instead, which may be ahead, and fails without a majority. */
  head(level?: 'quorum'): Promise<Head>;
  status(): Promise<LogStatus>;
  /** This gateway's node id and the public key (raw Ed25519) that verifies its events. */
  identity(): Promise<{ node: string; publicKey: Uint8Array; clusterId: string }>;
  /** Every gateway whose signature may appear in this log: node id → raw Ed25519 key. */
  signers(): Promise<Readonly<Record<string, Uint8Array>>>;
  /** Signed checkpoints at or after `from`, in order, at most `limit`. */
  checkpoints(from: Position, limit: number): Promise<readonly SignedHead[]>;
  /** The current head, signed for an export together with a one-line statement about it. */
  signExport(statement?: string): Promise<SignedHead>;
  /** For projections; a snapshot has at most SNAPSHOT_BYTES_MAX. */
  readonly snapshots: SnapshotStore;
  readonly vault: VaultPort;
  readonly offline: OfflinePort;
}

export const SNAPSHOT_BYTES_MAX = 60 * 1024 * 1024; // A snapshot must fit in one IPC frame.

/** The mutable key space beside the log: data keys wrapped under the cluster key, the cluster key wrapped per gateway. */
export interface VaultPort {
  get(name: string): Promise<Uint8Array | null>;
  /** Durable once resolved. With `onlyIfAbsent`, returns whichever value is stored afterwards. */
  put(name: string, value: Uint8Array, options?: { onlyIfAbsent?: boolean }): Promise<Uint8Array>;
  /** Compare-and-swap. Returns false unless the current value is `from`. */
  replace(name: string, from: Uint8Array, to: Uint8Array): Promise<boolean>;
  delete(name: string): Promise<void>;
  /** All names with a prefix. */
  names(prefix: string): Promise<readonly string[]>;
}

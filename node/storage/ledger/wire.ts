/** The IPC protocol (node/platform/ipc) between the `ledger` process and its client: names, parameters and responses. */

import type {
  AppendResult,
  ExpectedVersion,
  Head,
  LogStatus,
  NewEvent,
  Position,
  RedactedContent,
  StoredEvent,
} from '#consensus/event-log.ts';
import type { LogChunk } from '#consensus/log-copy.ts';
import type { RedactionMeta } from '#consensus/redact-events.ts';
import type { SignedHead } from '#consensus/signed-head.ts';
import type { Result } from '#node/platform/ipc/port.ts';
import type { ClusterPort, ClusterView } from './cluster-port.ts';
import type { OfflineDataKey, OfflineJournal, OfflineStatus } from './offline-port.ts';
import type { LedgerPort } from './port.ts';

/** The methods of LedgerPort, OfflinePort and ClusterPort, which document them, each with a single request. */
export interface LedgerCalls {
  append(request: { batch: readonly NewEvent[]; expect: ExpectedVersion }): AppendResult;
  redact(request: { changes: readonly RedactedContent[]; meta: RedactionMeta }): Position | null;
  lastRedaction(): Position;
  purge(): void;
  read(request: { from: Position; limit: number } & RecordListOption): WireEvents;
  head(level: 'quorum' | null): Head;
  status(): LogStatus;
  identity(): Result<LedgerPort['identity']>;
  signers(): Result<LedgerPort['signers']>;
  checkpoints(request: { from: Position; limit: number }): readonly SignedHead[];
  signExport(request: { statement: string } | null): SignedHead;
  saveSnapshot(request: { name: string; head: Head; data: Uint8Array }): void;
  loadSnapshot(request: { name: string }): Result<LedgerPort['snapshots']['load']>;
  vaultGet(request: { name: string }): Uint8Array | null;
  vaultPut(request: { name: string; value: Uint8Array; onlyIfAbsent: boolean }): Uint8Array;
  vaultDelete(request: { name: string }): void;
  vaultReplace(request: { name: string; from: Uint8Array; to: Uint8Array }): boolean;
  vaultNames(request: { prefix: string }): readonly string[];
  'offline.status'(): OfflineStatus;
  'offline.read'(): OfflineJournal | null;
  'offline.addChange'(request: { batch: readonly NewEvent[]; base: Position }): void;
  'offline.addDataKey'(key: OfflineDataKey): OfflineDataKey;
  'offline.dataKey'(request: { subject: string }): Uint8Array | null;
  'offline.readStream'(request: { stream: string }): readonly StoredEvent[];
  'offline.readUnmerged'(request: { prefixes: readonly string[] }): readonly NewEvent[];
  'offline.clear'(request: { entries: number }): boolean;
  'offline.archive'(): void;
  'offline.readArchived'(): readonly OfflineJournal[];
  'offline.deleteArchived'(request: { id: string }): void;
  'cluster.view'(): ClusterView;
  'cluster.claimSpool'(request: { node: string; epoch: number }): Result<ClusterPort['claimSpool']>;
  'cluster.renewSpool'(request: { epoch: number }): Result<ClusterPort['renewSpool']>;
  'cluster.isLeader'(request: { job: string }): boolean;
}

export interface LedgerStreams {
  subscribe(request: { from: Position } & RecordListOption): WireChunk;
  readStream(request: { stream: string } & RecordListOption): WireChunk;
  copy(): LogChunk;
  'cluster.follow'(): ClusterView;
}

/** `caughtUp` is meaningful only for `subscribe`. */
export interface ReceivedChunk {
  readonly events: readonly StoredEvent[];
  readonly caughtUp: boolean;
}

/**
 * A record list (consensus/record-list.ts) costs a third as much as events in JSON. Processes of an earlier version,
 * which run alongside until they are restarted, neither request nor send records.
 */
export type WireEvents = Buffer | readonly StoredEvent[];

interface RecordListOption {
  readonly asRecords?: true;
}

/** A `ReceivedChunk` as it is sent. */
export interface WireChunk {
  readonly events: WireEvents;
  readonly caughtUp: boolean;
}

/** Each stream item is acknowledged before the next is sent. These sizes hide that latency and still fit in a frame. */
export const CHUNK_EVENTS = 300;
export const CHUNK_BYTES = 4 * 1024 * 1024;

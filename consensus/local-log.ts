/** The event log and its side data on this gateway, as the ledger serves them, whether embedded or replicated. */

import type { EventLog, Position, StoredEvent } from './event-log.ts';
import type { LogChunk } from './log-copy.ts';
import type { ScrubReport } from './scrub.ts';
import type { SignedHead } from './signed-head.ts';

/** Small mutable values stored alongside the log, opaque to `consensus/`. A cluster replicates them to all gateways. */
export interface VaultStore {
  /** Returns null if absent. If entries may have been lost, throws `log-damaged` instead. */
  get(name: string): Promise<Uint8Array | null>;
  /** Durable once resolved. Returns the stored value, which with `onlyIfAbsent` may be an existing one. */
  put(name: string, value: Uint8Array, options?: { onlyIfAbsent?: boolean }): Promise<Uint8Array>;
  /**
   * Replaces `from` with `to` and prevents `from` from being restored. Returns false if the current value is different
   * or absent. Durable once resolved.
   */
  replace(name: string, from: Uint8Array, to: Uint8Array): Promise<boolean>;
  /** Once resolved, the deletion is durable and no file on this gateway contains the value. */
  delete(name: string): Promise<void>;
  /** All locally known names with the prefix. */
  names(prefix: string): Promise<string[]>;
}

export interface LocalLog extends EventLog {
  readonly vault: VaultStore;
  readonly checkpoints: { list(from: Position, limit: number): Promise<SignedHead[]> };
  /** Problems that were found and repaired at open, for operators. */
  readonly notices: readonly string[];
  /** Like `read`, but in chunks of several hundred events. */
  readChunks(from: Position, to?: Position): AsyncIterable<StoredEvent[]>;
  /** Signs the current head for an export, attesting where the log ended and when, and the statement. */
  signExport(statement?: string): SignedHead;
  /** A consistent copy of events, vault and checkpoints, for a backup. */
  copy(): AsyncIterable<LogChunk>;
  /** The position of the last redaction event; 0 if there is none. */
  lastRedaction(): Position;
  /** Resolves when no file of this gateway's log contains what has been redacted. Also runs automatically. */
  purge(): Promise<void>;
  /** Verifies the whole log once. `status` reports any damage from then on. */
  scrub(options: { throttled: boolean }): Promise<ScrubReport>;
}

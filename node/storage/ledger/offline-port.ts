/**
 * The offline journal, as the `ledger` process serves it: what a gateway has created without a majority and not yet
 * merged into the log (docs/development/adr/0026-offline-operation.md).
 */
import type { NewEvent, Position, StoredEvent } from '#consensus/event-log.ts';

/** About 2,500 new users or 40,000 PDF passwords. The whole journal must fit in one IPC frame. */
export const JOURNAL_BYTES_MAX = 32 * 1024 * 1024;
const FIELD_NAMES_BYTES = 150;

/** Roughly the space that an event takes in the journal. */
export const estimateJournalBytes = ({ id, stream, kind, actor, reason, payload }: NewEvent): number =>
  FIELD_NAMES_BYTES + [id, stream, kind, actor, reason].join('').length + payload.length;

export interface OfflineStatus {
  /** There is no majority, and the journal accepts changes. */
  readonly active: boolean;
  /** When offline operation ends unless a majority responds first. Null if it is turned off or not available yet. */
  readonly untilMs: number | null;
  /** The number of changes in the journal, including those that are set aside. */
  readonly changes: number;
  /** When this gateway was last known to have every change, also before a restart. Null if that was never recorded. */
  readonly upToDateAtMs: number | null;
}

/** A data key that was created offline, wrapped with a key that is in the vault. */
export interface OfflineDataKey {
  /** The subject that the key was requested for. */
  readonly owner: string;
  /** The owner with a unique suffix. Secrets name their data key by it. */
  readonly subject: string;
  readonly wrapped: Uint8Array;
}

export interface OfflineJournal {
  /** The last position of the log that the gateway had seen when it made the first entry. */
  readonly base: Position;
  /** The log's generation at that time. A recovery may have replaced events up to `base` with those of a later one. */
  readonly generation: number;
  /** One batch of events for each change, oldest first. */
  readonly changes: readonly (readonly NewEvent[])[];
  readonly dataKeys: readonly OfflineDataKey[];
}

/** Unique, and constant once the journal is set aside. */
export const journalId = ({ changes, dataKeys }: OfflineJournal): string =>
  changes[0]?.[0]?.id ?? dataKeys[0]?.subject ?? '';

/** Adding rejects with `no-quorum` if offline operation is off or over, or the journal is full. */
export interface OfflinePort {
  status(): Promise<OfflineStatus>;
  /** The current journal, excluding those that are set aside. Null if it is empty. */
  read(): Promise<OfflineJournal | null>;
  /** Durable once resolved, and idempotent by the first event's id. */
  addChange(batch: readonly NewEvent[], base: Position): Promise<void>;
  /** Returns the journal's key for this owner, which is the given one unless there already was one. */
  addDataKey(key: OfflineDataKey): Promise<OfflineDataKey>;
  dataKey(subject: string): Promise<Uint8Array | null>;
  /** A stream's events in the log, followed by those that are only in the journal. */
  readStream(stream: string): Promise<readonly StoredEvent[]>;
  /** The events that are only in the journal, stream by stream, of the streams whose names start with one of the prefixes. */
  readUnmerged(prefixes: readonly string[]): Promise<readonly NewEvent[]>;
  /** Empties the journal. Returns false, without doing so, unless it has exactly this many changes and data keys. */
  clear(entries: number): Promise<boolean>;
  /** Sets the current journal aside for a later merge, and starts an empty one with its own base. */
  archive(): Promise<void>;
  /** The journals that were set aside, oldest first. Their secrets remain usable. */
  readArchived(): Promise<readonly OfflineJournal[]>;
  /** Removes the journal with this `journalId`, if it is set aside. */
  deleteArchived(id: string): Promise<void>;
}

const UNCHAINED = {
  generation: 0,
  node: '',
  prev: new Uint8Array(),
  hash: new Uint8Array(),
  signature: new Uint8Array(),
};

/** Presents a journal event like one from the log. It has no hash or signature yet. */
export const asStoredEvent = (event: NewEvent, position: Position, version: number): StoredEvent => ({
  ...event,
  ...UNCHAINED,
  position,
  version,
});

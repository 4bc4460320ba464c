/** A merge rule defines which event batches may be appended offline, and how they are merged into the log. */

import type { NewEvent, StoredEvent } from '#consensus/event-log.ts';
import type { OfflineConflict } from '#domain/cluster/offline-changes.ts';
import { type Decider, decodeEvent, encodeEvent, foldStream } from '#domain/kernel/decider.ts';
import { type CommandMeta, eventId } from '#node/storage/ledger/execute.ts';

/** A batch of events, as it was appended offline. */
export type Change = readonly [NewEvent, ...NewEvent[]];

/** The event log during a merge. It includes the earlier changes of the same journal. */
export interface MergeLog {
  read(stream: string): Promise<readonly StoredEvent[]>;
  /** The events of a stream that this gateway had not seen, and that are not from its journal. */
  concurrentEvents(stream: string): Promise<readonly StoredEvent[]>;
  /** A stream's events in the journal, whether or not they have been merged. */
  offlineEvents(stream: string): readonly NewEvent[];
  /** Whether the address was erased meanwhile. The data keys made offline for it are then destroyed. */
  isErased(address: string): Promise<boolean>;
  /** For further events that the merge itself causes. The same `step` of the same change gives the same request id. */
  createMeta(change: Change, step: string): CommandMeta;
}

export interface MergeRule {
  accepts(change: Change): boolean;
  /** For changes that anyone can cause: the fraction of the journal beyond which they are refused. */
  journalShare?(change: Change): number | undefined;
  /**
   * The events to append instead, which keep the ids of those they replace. The stream of the change's first event
   * must not change between this call and the append.
   */
  merge(change: Change, log: MergeLog): Promise<readonly NewEvent[]>;
  /** Runs after the append, and again whenever the merge is repeated. */
  finish?(change: Change, log: MergeLog): Promise<void>;
  /** What to report to operators about the change. Runs once the whole journal has been merged. */
  findConflict?(change: Change, log: MergeLog): Promise<OfflineConflict | null>;
}

type TypedEvent = { readonly type: string };

/** Decides `command` against the current log. The resulting events replace the offline event `source`. */
export async function replayCommand<Command, Event extends TypedEvent, State>(
  log: MergeLog,
  decider: Decider<Command, Event, State, string>,
  source: NewEvent,
  command: Command,
): Promise<NewEvent[]> {
  const decision = decider.decide(command, foldStream(decider, await log.read(source.stream)));
  if (decision.kind === 'refused') return [];
  return decision.events.map((event, i) => ({
    ...source,
    ...encodeEvent(decider, event),
    id: i === 0 ? source.id : eventId(source.id, i),
  }));
}

/** The events of one decider's streams, decoded. */
export const decodeAll = <Event extends TypedEvent>(
  decider: Pick<Decider<never, Event, unknown>, 'schemas' | 'minSchemaVersion'>,
  events: readonly NewEvent[],
): Event[] =>
  events
    .filter(({ kind }) => Object.hasOwn(decider.schemas, kind))
    .map((event) => decodeEvent(decider, event));

export const hasKind = (events: readonly NewEvent[], ...kinds: readonly string[]): boolean =>
  events.some(({ kind }) => kinds.includes(kind));

/**
 * The local log as replication sees it: lookups at the head, and appending events after it. It is an interface so that
 * simulations can run the replication core on an in-memory log.
 */
import { decodeVerifiedEvent } from '../event-codec.ts';
import type { LogLookups, SealedEvent } from '../event-group.ts';
import type { Head, Position, StoredEvent } from '../event-log.ts';
import { createLookups } from '../level-read.ts';
import type { LevelStore } from '../level-store.ts';

export interface ReplicaStore extends LogLookups {
  /** The last locally durable event. */
  readonly head: Head;
  /** Rejects with a LogError if the store currently accepts no writes. */
  checkWritable(): Promise<void>;
  /** Runs while the head cannot move. */
  exclusive<T>(run: () => Promise<T>): Promise<T>;
  /** `build` receives the current head and returns the events to append. Durable once resolved. */
  write(build: (head: Head) => readonly SealedEvent[]): Promise<void>;
  eventAt(position: Position): Promise<StoredEvent>;
}

export function levelReplicaStore(store: LevelStore): ReplicaStore {
  return {
    ...createLookups(store),
    get head() {
      return store.state;
    },
    checkWritable: () => store.checkWritable(),
    exclusive: (run) => store.exclusive(run),
    eventAt: (position) => store.eventAt(position),
    write: (build) =>
      store.write(async () => {
        const events = build(store.state);
        return { change: events.length > 0 ? { events, sideChanges: [] } : null, result: undefined };
      }),
  };
}

/** Decodes a remote record that must be at `position` and follow `prev`. Returns null if it does not. */
export type NextEventDecoder = (record: Buffer, position: Position, prev: Uint8Array) => SealedEvent | null;

export const decodeNextEvent: NextEventDecoder = (record, position, prev) => {
  try {
    return { event: decodeVerifiedEvent(record, position, prev), record };
  } catch {
    return null;
  }
};

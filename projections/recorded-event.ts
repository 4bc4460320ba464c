/** An event as projections see it, without the hash chain, which has already been verified. */
export interface RecordedEvent {
  readonly position: bigint;
  readonly stream: string;
  readonly version: number;
  readonly kind: string;
  readonly schema: number;
  readonly atMs: number;
  readonly actor: string;
  readonly reason: string;
  readonly payload: Uint8Array;
}

/**
 * Folds events into rows. `apply` gets every event once, in order, and ignores those that do not concern it.
 *
 * `save` returns the whole state as plain objects, arrays and Maps that are still shared with the projection, so
 * serialise it immediately. `restore` takes the result of `save` from the same version, and leaves the state as if all
 * events had been applied.
 */
export interface Projection<Saved = unknown> {
  apply(event: RecordedEvent): void;
  save(): Saved;
  restore(saved: Saved): void;
}

/** Replaces a map's contents with these rows. */
export function replaceMapContents<K, V>(map: Map<K, V>, rows: ReadonlyMap<K, V>): void {
  map.clear();
  for (const [key, value] of rows) map.set(key, value);
}

/** The part of the stream's name after `prefix/`, or null for another category. */
export function streamId(event: RecordedEvent, prefix: string): string | null {
  return event.stream.startsWith(`${prefix}/`) ? event.stream.slice(prefix.length + 1) : null;
}

/**
 * The decider pattern, through which every state change passes. Deciders are pure: the time and any ids are part of the
 * command.
 *
 * `decide(command, state)` returns the events to record (none if nothing changes, which makes commands idempotent) or a
 * refusal as a value. `evolve(state, event)` applies a recorded event.
 */
import { canonicalJson, parseCanonicalJson } from './canonical-json.ts';

export type Decision<Event, Refusal extends string> =
  | { readonly kind: 'accepted'; readonly events: readonly Event[] }
  | { readonly kind: 'refused'; readonly refusal: Refusal };

/** Wall-clock time in milliseconds since the Unix epoch. */
export type Instant = number;

/** A command or an event, or a union of them: its own fields, read-only, and the time at which it was issued. */
export type Timed<Fields> = Readonly<Fields> & { readonly at: Instant };

interface Typed {
  readonly type: string;
}

export interface Decider<Command, Event extends Typed, State, Refusal extends string = never> {
  /** State of a stream without events. */
  readonly initialState: State;
  decide(command: Command, state: State): Decision<Event, Refusal>;
  evolve(state: State, event: Event): State;
  /** The schema version that is written for each event type. */
  readonly schemas: Readonly<Record<Event['type'], number>>;
  /** The oldest schema version that can represent this particular event, so that older gateways in a cluster can read it. */
  minSchemaVersion?(event: Event): number;
}

export function accept<Event>(...events: readonly Event[]): Decision<Event, never> {
  return { kind: 'accepted', events };
}

export function refuse<Refusal extends string>(refusal: Refusal): Decision<never, Refusal> {
  return { kind: 'refused', refusal };
}

/** An event as the log stores it. */
export interface EncodedEvent {
  readonly kind: string;
  readonly schema: number;
  readonly payload: Uint8Array;
}

/** Thrown for a recorded event that this version cannot read. */
export class EventFormatError extends Error {
  readonly code = 'unknown-event';
}

export function encodeEvent<Event extends Typed>(
  decider: Pick<Decider<never, Event, unknown>, 'schemas' | 'minSchemaVersion'>,
  event: Event,
): EncodedEvent {
  const { type, ...fields } = event;
  const schema = decider.minSchemaVersion?.(event) ?? decider.schemas[type as Event['type']];
  return { kind: type, schema, payload: canonicalJson(fields) };
}

/** Throws EventFormatError for a kind or schema version written by a newer release. */
export function decodeEvent<Event extends Typed>(
  decider: { readonly schemas: Readonly<Record<Event['type'], number>> },
  stored: EncodedEvent,
): Event {
  const schemas: Readonly<Record<string, number>> = decider.schemas;
  const maxSchema = Object.hasOwn(schemas, stored.kind) ? schemas[stored.kind] : undefined;
  if (maxSchema === undefined || stored.schema > maxSchema) {
    throw new EventFormatError(`event ${stored.kind}, schema ${stored.schema}, is not known here`);
  }
  // The cast is safe: the log is chained and signed, and its payloads were typed when written.
  return { type: stored.kind, ...(parseCanonicalJson(stored.payload) as object) } as unknown as Event;
}

/** Folds a stream's recorded events into its state. */
export function foldStream<Command, Event extends Typed, State, Refusal extends string>(
  decider: Decider<Command, Event, State, Refusal>,
  stored: Iterable<EncodedEvent>,
): State {
  let state = decider.initialState;
  for (const event of stored) state = decider.evolve(state, decodeEvent<Event>(decider, event));
  return state;
}

/**
 * Executes a command: read the stream, fold, decide, append with the expected version. The decider is a pure function
 * that turns the command and the stream's state into events, or refuses.
 *
 * A refusal is returned as a value. After a version conflict the command is decided again on the new state, up to
 * RETRIES_MAX times. If the response is lost, the append is repeated with the same ids, which the log records only
 * once. Any other LogError is thrown.
 */

import { createHash } from 'node:crypto';
import type { ExpectedVersion, NewEvent, StoredEvent } from '#consensus/event-log.ts';
import { type Decider, encodeEvent, foldStream } from '#domain/kernel/decider.ts';
import type { Setting } from '#domain/kernel/setting.ts';
import type { LedgerPort } from './port.ts';

/** The actor, reason and time, shared by all events of a command. */
export interface CommandMeta {
  /** Any text unique to this request. Repeating a request records nothing and returns the same result. */
  readonly requestId: string;
  /** `operator/<id>`, `node/<id>`, `system`. */
  readonly actor: string;
  readonly reason: string;
  readonly atMs: number;
}

export type Execution<Event, State, Refusal extends string> =
  | {
      readonly kind: 'done';
      /** The events that this call recorded, possibly none. */
      readonly events: readonly Event[];
      readonly state: State;
      readonly version: number;
    }
  | { readonly kind: 'refused'; readonly refusal: Refusal };

/** A stream has few writers, so more conflicts than this indicate a bug rather than a race. */
export const RETRIES_MAX = 8;

export async function execute<
  Command,
  Event extends { readonly type: string },
  State,
  Refusal extends string,
>(
  ledger: Pick<LedgerPort, 'readStream' | 'append'>,
  decider: Decider<Command, Event, State, Refusal>,
  stream: string,
  command: Command,
  meta: CommandMeta,
): Promise<Execution<Event, State, Refusal>> {
  for (let attempt = 0; ; attempt++) {
    const stored = await ledger.readStream(stream);
    const state = foldStream(decider, stored);
    if (wasRecorded(stored, meta)) return { kind: 'done', events: [], state, version: stored.length };
    const decision = decider.decide(command, state);
    if (decision.kind === 'refused') return decision;
    const { events } = decision;
    if (events.length === 0) return { kind: 'done', events, state, version: stored.length };
    const newEvents = events.map((event, index) => toNewEvent(decider, stream, event, meta, index));
    if (!(await tryAppend(ledger, newEvents, { stream, version: stored.length }, attempt))) continue;
    const after = events.reduce((next, event) => decider.evolve(next, event), state);
    return { kind: 'done', events, state: after, version: stored.length + events.length };
  }
}

/** Reads a stream and folds it into its current state. */
export async function loadState<Command, Event extends { readonly type: string }, State>(
  ledger: Pick<LedgerPort, 'readStream'>,
  decider: Decider<Command, Event, State, string>,
  stream: string,
): Promise<State> {
  return foldStream(decider, await ledger.readStream(stream));
}

export const loadSetting = <Value>(
  ledger: Pick<LedgerPort, 'readStream'>,
  setting: Setting<Value>,
): Promise<Value> => loadState(ledger, setting, setting.stream);

/** The metadata for one step of a request. Each step needs its own request id, from which its event ids are derived. */
export const metaForStep = (meta: CommandMeta, step: string | number): CommandMeta => ({
  ...meta,
  requestId: `${meta.requestId}|${step}`,
});

/** Returns false on a version conflict while retries are left: the caller reads the stream and decides again. */
export async function tryAppend(
  ledger: Pick<LedgerPort, 'append'>,
  newEvents: readonly NewEvent[],
  expect: ExpectedVersion,
  attempt: number,
): Promise<boolean> {
  try {
    await appendWithRetry(ledger, newEvents, expect);
    return true;
  } catch (error) {
    if (errorCode(error) === 'version-conflict' && attempt < RETRIES_MAX) return false;
    throw error;
  }
}

/** Resolves an ambiguous outcome by retrying with the same ids, never with new ones. */
export async function appendWithRetry(
  ledger: Pick<LedgerPort, 'append'>,
  newEvents: readonly NewEvent[],
  expect: ExpectedVersion,
): Promise<void> {
  for (let attempt = 0; ; attempt++) {
    try {
      await ledger.append(newEvents, expect);
      return;
    } catch (error) {
      if (errorCode(error) === 'unresolved' && attempt < RETRIES_MAX) continue;
      throw attempt > 0 ? markOutcomeUnknown(error) : error;
    }
  }
}

/** One event of a batch. `index` numbers all events of the request. */
export function toNewEvent<Event extends { readonly type: string }>(
  decider: {
    readonly schemas: Readonly<Record<Event['type'], number>>;
    /** Only its type is used: it determines the fields that `event` must have. */
    evolve(state: never, event: Event): unknown;
  },
  stream: string,
  event: NoInfer<Event>,
  meta: CommandMeta,
  index: number,
): NewEvent {
  const { actor, reason, atMs } = meta;
  return { id: eventId(meta.requestId, index), stream, atMs, actor, reason, ...encodeEvent(decider, event) };
}

export function wasRecorded(stored: readonly StoredEvent[], meta: CommandMeta): boolean {
  const id = eventId(meta.requestId, 0);
  return stored.some((event) => event.id === id);
}

/** A version 8 UUID (RFC 9562 §5.8) derived from the request id and the event's index. */
export function eventId(requestId: string, index: number): string {
  const bytes = createHash('sha256').update(`${index}|${requestId}`).digest().subarray(0, 16);
  bytes[6] = (bytes[6]! & 0x0f) | 0x80; // The version.
  bytes[8] = (bytes[8]! & 0x3f) | 0x80; // The variant.
  const hex = bytes.toString('hex');
  const parts = [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20)];
  return parts.join('-');
}

export function errorCode(error: unknown): string | null {
  if (typeof error !== 'object' || error === null || !('code' in error)) return null;
  return typeof error.code === 'string' ? error.code : null;
}

// Errors that mean that the log is not writable now. Callers wait, or refuse with an explanation.

/** Definitely not recorded, for a temporary reason (consensus/event-log.ts). */
export const READ_ONLY_CODES: readonly string[] = ['no-quorum', 'quota-full', 'fenced', 'log-damaged'];

/** Possibly recorded. Retry with the same ids. */
const UNRESOLVED_CODES: readonly string[] = ['unresolved', 'disconnected'];

/** Nothing was recorded, and nothing will be for a while. */
export const isLogReadOnly = (error: unknown): boolean => READ_ONLY_CODES.includes(errorCode(error) ?? '');

/** Like `isLogReadOnly`, but also true if there was no response. */
export const isLogUnavailable = (error: unknown): boolean =>
  isLogReadOnly(error) || UNRESOLVED_CODES.includes(errorCode(error) ?? '');

/** For the error of a repeated append: its code describes only the last attempt, and an earlier one may have succeeded. */
export const markOutcomeUnknown = (error: unknown): unknown =>
  isLogUnavailable(error) ? Object.assign(error as Error, { isOutcomeUnknown: true }) : error;

/** Whether the change that failed with this error may have been recorded nevertheless. */
export const isOutcomeUnknown = (error: Error): boolean =>
  errorCode(error) === 'unresolved' || 'isOutcomeUnknown' in error;

/** Like `isLogUnavailable`, but also true if another process, such as `keys`, is not ready. */
export const isUnavailable = (error: unknown): boolean =>
  isLogUnavailable(error) || errorCode(error) === 'unavailable';

/** The audit data of a command that this gateway issues on its own. */
export function nodeMeta(node: string, requestId: string, reason: string, atMs: number): CommandMeta {
  return { requestId, actor: `node/${node}`, reason, atMs };
}

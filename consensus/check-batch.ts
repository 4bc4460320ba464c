/** Checks a batch before it reaches the log: it must stay within the limits and be encodable without loss. */

import type { NewEvent } from './event-log.ts';
import { BATCH_BYTES_MAX, BATCH_EVENTS_MAX, LogError, PAYLOAD_BYTES_MAX } from './event-log.ts';

const NAME_BYTES_MAX = 512; // For stream, id, kind and actor. An email address in one of them has at most 254 bytes.
const REASON_BYTES_MAX = 64 * 1024; // Free text entered by a user.
const SCHEMA_VERSION_MAX = 2 ** 32 - 1; // Schema versions are stored in 32 bits.

/** Exceeding a limit is a `too-large` error for the caller to handle. A malformed batch is a TypeError. */
export function checkBatch(batch: readonly NewEvent[]): void {
  if (batch.length === 0) throw new TypeError('a batch must have at least one event');
  if (batch.length > BATCH_EVENTS_MAX) throw tooLargeError(`${batch.length} events`, BATCH_EVENTS_MAX);
  let bytes = 0;
  const ids = new Set<string>();
  for (const newEvent of batch) {
    checkEvent(newEvent);
    bytes += newEvent.payload.length;
    ids.add(newEvent.id);
  }
  if (bytes > BATCH_BYTES_MAX) throw tooLargeError(`${bytes} bytes of payload`, BATCH_BYTES_MAX);
  if (ids.size !== batch.length) throw new TypeError('duplicate event id in one batch');
}

function checkEvent(newEvent: NewEvent): void {
  for (const name of ['id', 'stream', 'kind', 'actor'] as const) {
    if (newEvent[name] === '') throw new TypeError(`${name} of an event is empty`);
    checkText(name, newEvent[name], NAME_BYTES_MAX);
  }
  checkText('reason', newEvent.reason, REASON_BYTES_MAX);
  if (!Number.isInteger(newEvent.schema) || newEvent.schema < 0 || newEvent.schema > SCHEMA_VERSION_MAX) {
    throw new TypeError(`invalid event schema ${newEvent.schema}`);
  }
  if (!Number.isSafeInteger(newEvent.atMs) || newEvent.atMs < 0)
    throw new TypeError(`invalid event time ${newEvent.atMs}`);
  if (newEvent.payload.length > PAYLOAD_BYTES_MAX) {
    throw tooLargeError(`a payload of ${newEvent.payload.length} bytes`, PAYLOAD_BYTES_MAX);
  }
}

function checkText(name: string, text: string, bytesMax: number): void {
  if (!text.isWellFormed()) throw new TypeError(`${name} of an event is not well-formed Unicode`);
  const bytes = Buffer.byteLength(text);
  if (bytes > bytesMax) throw tooLargeError(`${name} of ${bytes} bytes`, bytesMax);
}

function tooLargeError(description: string, max: number): LogError {
  return new LogError('too-large', `${description}; at most ${max}`);
}

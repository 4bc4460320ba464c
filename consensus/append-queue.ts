/** Queue of pending appends. As many as fit are taken together for one durable write (group commit). */
import type { AppendResult, ExpectedVersion, NewEvent } from './event-log.ts';
import { BATCH_BYTES_MAX, BATCH_EVENTS_MAX, LogError, PAYLOAD_BYTES_MAX } from './event-log.ts';
import { isRedaction } from './redaction.ts';

/**
 * Limits for a batch, checked before it reaches the log. A batch must also be encodable without loss.
 *
 * Exceeding a limit is a `too-large` error for the caller to handle; a malformed batch is a TypeError.
 */
const NAME_BYTES_MAX = 512; // For stream, id, kind and actor. An email address in one of them has at most 254 bytes.
const REASON_BYTES_MAX = 64 * 1024; // Free text entered by a user.
const SCHEMA_VERSION_MAX = 2 ** 32 - 1; // Schema versions are stored in 32 bits.

function checkBatch(batch: readonly NewEvent[]): void {
  if (batch.length === 0) throw new TypeError('a batch has at least one event');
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
    throw new TypeError(`schema ${newEvent.schema} of an event`);
  }
  if (!Number.isSafeInteger(newEvent.atMs) || newEvent.atMs < 0)
    throw new TypeError(`time ${newEvent.atMs} of an event`);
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

/** A pending append. Exactly one of `resolve` and `reject` is called, once. */
export interface PendingAppend {
  readonly batch: readonly NewEvent[];
  readonly expect: ExpectedVersion;
  readonly signal: AbortSignal | undefined;
  resolve(appended: AppendResult): void;
  reject(error: unknown): void;
}

export interface GroupLimits {
  readonly events: number;
  /** Payload bytes. */
  readonly bytes: number;
}

export class AppendQueue {
  #pending: PendingAppend[] = [];

  get length(): number {
    return this.#pending.length;
  }

  /** Settles when the append completes. `onQueued` is called once it is queued. */
  add(
    request: Pick<PendingAppend, 'batch' | 'expect' | 'signal'>,
    onQueued: (pending: PendingAppend) => void,
  ): Promise<AppendResult> {
    return new Promise((resolve, reject) => {
      checkBatch(request.batch);
      const pending = { ...request, resolve, reject };
      this.#pending.push(pending);
      onQueued(pending);
    });
  }

  /** Removes and returns the matching appends. The caller must settle them. */
  remove(shouldRemove: (pending: PendingAppend) => boolean): PendingAppend[] {
    const removed = this.#pending.filter(shouldRemove);
    if (removed.length > 0) this.#pending = this.#pending.filter((pending) => !shouldRemove(pending));
    return removed;
  }

  /**
   * Extends the group `alreadyTaken` (taken earlier, not yet committed) with as many queued appends as fit. An empty group
   * always takes at least one. A redaction ends the group, since it may rename streams. Aborted appends are rejected and skipped.
   */
  take(limits: GroupLimits, alreadyTaken: readonly PendingAppend[] = []): PendingAppend[] {
    const group = [...alreadyTaken];
    let events = 0;
    let bytes = 0;
    for (const { batch } of alreadyTaken) {
      events += batch.length;
      bytes += batch.reduce((sum, newEvent) => sum + newEvent.payload.length, 0);
    }
    while (this.#pending.length > 0) {
      if (group.at(-1)?.batch.some(isRedaction)) break;
      const pending = this.#pending[0]!;
      events += pending.batch.length;
      bytes += pending.batch.reduce((sum, newEvent) => sum + newEvent.payload.length, 0);
      if (group.length > 0 && (events > limits.events || bytes > limits.bytes)) break;
      this.#pending.shift();
      if (pending.signal?.aborted) pending.reject(pending.signal.reason);
      else group.push(pending);
    }
    return group;
  }
}

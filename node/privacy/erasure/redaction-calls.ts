/** Fits the changes of a redaction into the size limits of the ledger's calls. */

import { setImmediate as yieldToOthers } from 'node:timers/promises';
import { BATCH_BYTES_MAX, type RedactedContent, type StoredEvent } from '#consensus/event-log.ts';
import { redactionBytes } from '#consensus/redact-events.ts';
import { streamCategory } from '#domain/users/erasure/redact-record.ts';

const EVENT_OVERHEAD_BYTES = 1024;
const CALL_BYTES_MAX = 16 * 1024 * 1024; // Half of what the ledger accepts.

/** Stream categories from which a resumed erasure reads the subject's names. */
const IDENTITY_SOURCES = new Set(['certificate', 'openpgp', 'person', 'people-list']);
/** The ledger applies this much in one append. */
const ATOMIC_MAX = { events: 100, bytes: 1024 * 1024 };
/** A stream is renamed in one call and one append. These limits leave room for the events that the erasure adds. */
const RENAMED_MAX = { events: 20_000, callBytes: 2 * CALL_BYTES_MAX, appendBytes: (7 / 8) * BATCH_BYTES_MAX };

export interface Change {
  readonly event: StoredEvent;
  readonly content: RedactedContent;
}

export interface OversizedStream {
  readonly category: string;
  readonly events: number;
}

const estimateBytes = (changes: readonly Change[]): number =>
  changes.reduce((sum, { event }) => sum + event.payload.length + EVENT_OVERHEAD_BYTES, 0);

export async function findOversizedStream(changes: readonly Change[]): Promise<OversizedStream | null> {
  const renamed = changes.filter(({ event, content }) => content.stream !== event.stream);
  for (const [stream, streamChanges] of Map.groupBy(renamed, ({ event }) => event.stream)) {
    const oversized = { category: streamCategory(stream), events: streamChanges.length };
    if (streamChanges.length > RENAMED_MAX.events || estimateBytes(streamChanges) > RENAMED_MAX.callBytes)
      return oversized;
    let bytes = 0;
    for (const [index, { event, content }] of streamChanges.entries()) {
      bytes += redactionBytes(event, content);
      if (index % ATOMIC_MAX.events === 0) await yieldToOthers();
    }
    if (bytes > RENAMED_MAX.appendBytes) return oversized;
  }
  return null;
}

/** The streams that an interrupted erasure needs in order to resume are redacted last. */
const REDACTION_PHASES = ['other', 'identity', 'erasure'] as const;

function redactionPhase({ event }: Change): (typeof REDACTION_PHASES)[number] {
  const category = streamCategory(event.stream);
  if (category === 'erasure') return 'erasure';
  return IDENTITY_SOURCES.has(category) ? 'identity' : 'other';
}

/** Each call makes every process rebuild its read models, so there are as few as an interruption allows. */
export function splitIntoCalls(changes: readonly Change[]): Change[][] {
  if (changes.length <= ATOMIC_MAX.events && estimateBytes(changes) <= ATOMIC_MAX.bytes)
    return [[...changes]];
  return REDACTION_PHASES.flatMap((phase) => {
    // A stream is renamed in one call.
    const units = Map.groupBy(
      changes.filter((change) => redactionPhase(change) === phase),
      ({ event, content }) => (content.stream === event.stream ? event.position : event.stream),
    );
    const calls: Change[][] = [];
    let bytes = Number.POSITIVE_INFINITY;
    for (const unit of units.values()) {
      if (bytes > CALL_BYTES_MAX) {
        calls.push([]);
        bytes = 0;
      }
      bytes += estimateBytes(unit);
      for (const change of unit) calls.at(-1)!.push(change);
    }
    return calls;
  });
}

/**
 * Redaction events, which remove personal data from earlier events. They are the only payloads that this folder
 * interprets, because every store applies them to its own copy of the log.
 *
 *   {"events":[{"position":17,"hash":"<hex SHA-256 of the new canonical bytes>","payload":[[0,12],"text",[31,40]]}]}
 *
 * A changed field is a list of pieces, each a text or a range of the field's previous bytes. A redacted event keeps its
 * position, link, hash and signature. Its id is replaced, so that its hash cannot confirm a guess at what was removed.
 */
import { encodeCanonical, sha256Digest } from './event-codec.ts';
import type { NewEvent, Position, StoredEvent } from './event-log.ts';

export const REDACTION_STREAM = 'redactions';
export const REDACTION_KIND = 'EventsRedacted';
export const REDACTABLE_FIELDS = ['stream', 'actor', 'reason', 'payload'] as const;

export type RedactableField = (typeof REDACTABLE_FIELDS)[number];
export type Piece = string | readonly [offset: number, length: number];

/** The redaction of one event. */
export interface Redaction extends Partial<Readonly<Record<RedactableField, readonly Piece[]>>> {
  readonly position: number;
  readonly hash: string;
}

export function isRedaction({ stream }: Pick<NewEvent, 'stream'>): boolean {
  return stream === REDACTION_STREAM;
}

export function encodeRedactions(events: readonly Redaction[]): Buffer {
  return Buffer.from(JSON.stringify({ events }));
}

/** Returns null if the payload is malformed, or lists an event that does not precede it. */
export function decodeRedactions(event: StoredEvent): readonly Redaction[] | null {
  try {
    const { events } = JSON.parse(Buffer.from(event.payload).toString('utf8')) as { events: Redaction[] };
    const isValid = (redaction: Redaction): boolean =>
      Number.isSafeInteger(redaction.position) &&
      redaction.position > 0 &&
      redaction.position < event.position &&
      typeof redaction.hash === 'string' &&
      REDACTABLE_FIELDS.every((field) => redaction[field]?.every(isPiece) ?? true);
    return events.every(isValid) ? events : null;
  } catch {
    return null;
  }
}

function isPiece(piece: Piece): boolean {
  return typeof piece === 'string' || (piece.length === 2 && piece.every(Number.isSafeInteger));
}

/** The event after the redaction event at position `redactedBy` has changed it. */
export function applyRedaction(
  event: StoredEvent,
  edits: Omit<Redaction, 'position' | 'hash'>,
  redactedBy: Position,
): StoredEvent {
  const applyEdits = (field: RedactableField): Buffer => {
    const before = Buffer.from(event[field]);
    const pieces = edits[field]?.map((piece) =>
      typeof piece === 'string' ? Buffer.from(piece) : before.subarray(piece[0], piece[0] + piece[1]),
    );
    return pieces ? Buffer.concat(pieces) : before;
  };
  return {
    ...event,
    id: `redacted-${event.position}`,
    stream: applyEdits('stream').toString('utf8'),
    actor: applyEdits('actor').toString('utf8'),
    reason: applyEdits('reason').toString('utf8'),
    payload: applyEdits('payload'),
    redacted: redactedBy,
  };
}

/** The hash of the new content, as a redaction event records it. */
export function contentHash(event: StoredEvent): string {
  return sha256Digest(encodeCanonical(event)).toString('hex');
}

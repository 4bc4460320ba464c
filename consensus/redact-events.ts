/**
 * Records the redaction events that give earlier events new content. The store applies them (store-change.ts).
 *
 * Each append expects the head that it was checked at, so no event can enter a stream while that is being renamed.
 */
import { randomUUID } from 'node:crypto';
import { HASH_BYTES } from './event-codec.ts';
import {
  type AppendResult,
  type EventLog,
  type ExpectedVersion,
  LogError,
  type NewEvent,
  type Position,
  type RedactedContent,
  type StoredEvent,
} from './event-log.ts';
import {
  applyRedaction,
  contentHash,
  encodeRedactions,
  isRedaction,
  type Piece,
  REDACTABLE_FIELDS,
  REDACTION_KIND,
  REDACTION_STREAM,
  type RedactableField,
  type Redaction,
} from './redaction.ts';
import { diffToPieces } from './redaction-pieces.ts';

const EVENT_BYTES_MAX = 256 * 1024; // A redaction event is closed at this size, which is about 1,000 redactions.
const REWRITTEN_BYTES_MAX = 4 * 1024 * 1024; // The limit per append, unless a renamed stream is larger.
const ATTEMPTS_MAX = 100; // A busy log moves between the check and the append.

export interface RedactPorts {
  readonly log: Pick<EventLog, 'read' | 'readStream' | 'head'>;
  append(batch: readonly NewEvent[], expect: ExpectedVersion): Promise<AppendResult>;
  /** Throws if the event must not get this content. */
  assertAllowed(event: StoredEvent, content: RedactedContent): void;
}

export type RedactionMeta = Pick<NewEvent, 'actor' | 'atMs'>;

interface PlannedRedaction {
  readonly redaction: Redaction;
  /** The event's stream before and after the redaction. */
  readonly from: string;
  readonly to: string;
  /** The size of the payload that is rewritten. */
  readonly bytes: number;
}

/** Returns the position of the last redaction event, or null if every event already has its new content. */
export async function redactEvents(
  ports: RedactPorts,
  changes: readonly RedactedContent[],
  meta: RedactionMeta,
): Promise<Position | null> {
  let checkedHead = (await ports.log.head('local')).position;
  const plannedRedactions = await planRedactions(ports, changes);
  const renamedStreams = await validateRenames(ports, plannedRedactions);
  let last: Position | null = null;
  for (const group of splitIntoGroups(plannedRedactions)) {
    const batch = buildRedactionEvents(group, meta);
    last = await appendIfUnchanged(ports, batch, { checked: checkedHead, renamed: renamedStreams });
    checkedHead = last;
    for (const { from, to } of group) for (const stream of [from, to]) renamedStreams.delete(stream);
  }
  return last;
}

async function planRedactions(
  ports: RedactPorts,
  changes: readonly RedactedContent[],
): Promise<PlannedRedaction[]> {
  if (new Set(changes.map(({ position }) => position)).size < changes.length)
    throw new TypeError('an event is listed twice in one redaction');
  const plannedRedactions: PlannedRedaction[] = [];
  for (const content of changes.toSorted((a, b) => Number(a.position - b.position))) {
    const event = await eventAt(ports, content.position);
    if (differingFields(event, content).length === 0) continue;
    if (event.redacted !== content.redacted) throw conflict(`event ${event.position} was redacted meanwhile`);
    if (isRedaction(event) || isRedaction(content)) throw new TypeError('a redaction cannot be redacted');
    ports.assertAllowed(event, content);
    const edits = computeEdits(event, content);
    const result = applyRedaction(event, edits, 0n);
    if (differingFields(result, content).length > 0) throw new TypeError('new content must be UTF-8');
    const redaction = { position: Number(event.position), hash: contentHash(result), ...edits };
    const { stream, payload } = event;
    plannedRedactions.push({ redaction, from: stream, to: content.stream, bytes: payload.length });
  }
  return plannedRedactions;
}

function computeEdits(
  event: StoredEvent,
  content: RedactedContent,
): Partial<Record<RedactableField, Piece[]>> {
  const edits: Partial<Record<RedactableField, Piece[]>> = {};
  for (const field of differingFields(event, content))
    edits[field] = diffToPieces(Buffer.from(event[field]), Buffer.from(content[field]));
  return edits;
}

/** The bytes that this change adds to a redaction event. All changes of a renamed stream must fit one batch. */
export function redactionBytes(event: StoredEvent, content: RedactedContent): number {
  const redaction = {
    position: Number(event.position),
    hash: '0'.repeat(2 * HASH_BYTES), // As long as a real one in hex.
    ...computeEdits(event, content),
  };
  return Buffer.byteLength(JSON.stringify(redaction)) + 1; // And its comma.
}

async function eventAt({ log }: RedactPorts, position: Position): Promise<StoredEvent> {
  for await (const event of log.read(position, position)) return event;
  throw new TypeError(`there is no event ${position} to redact`);
}

function differingFields(event: StoredEvent, content: RedactedContent): RedactableField[] {
  return REDACTABLE_FIELDS.filter((field) => !Buffer.from(event[field]).equals(Buffer.from(content[field])));
}

/** Returns the old and new names. Events keep their versions, so a stream moves only whole, to an unused name. */
async function validateRenames(
  { log }: RedactPorts,
  plannedRedactions: readonly PlannedRedaction[],
): Promise<Set<string>> {
  const streamLength = async (stream: string): Promise<number> => {
    let version = 0;
    for await (const event of log.readStream(stream)) version = event.version;
    return version;
  };
  const names = new Set<string>();
  const renames = plannedRedactions.filter(({ from, to }) => from !== to);
  for (const [from, moves] of Map.groupBy(renames, (move) => move.from)) {
    const { to, redaction } = moves[0]!;
    const hasOneName = to !== '' && moves.every((move) => move.to === to);
    if (!hasOneName || names.has(to) || (await streamLength(to)) > 0)
      throw new TypeError(`the stream of event ${redaction.position} needs one new name that is not in use`);
    if ((await streamLength(from)) !== moves.length)
      throw conflict(`the stream of event ${redaction.position} has further events`);
    names.add(from).add(to);
  }
  return names;
}

/** One group per append. A renamed stream is never split. */
function splitIntoGroups(plannedRedactions: readonly PlannedRedaction[]): PlannedRedaction[][] {
  const groups: PlannedRedaction[][] = [];
  let rewrittenBytes = Number.POSITIVE_INFINITY;
  let recordedBytes = 0;
  // The events of a renamed stream form one unit; every other event is a unit of its own.
  const units = Map.groupBy(plannedRedactions, ({ from, to, redaction }) =>
    from === to ? redaction.position : from,
  );
  for (const unit of units.values()) {
    if (rewrittenBytes >= REWRITTEN_BYTES_MAX || recordedBytes >= EVENT_BYTES_MAX) {
      groups.push([]);
      rewrittenBytes = 0;
      recordedBytes = 0;
    }
    for (const item of unit) {
      groups.at(-1)!.push(item);
      rewrittenBytes += item.bytes;
      recordedBytes += JSON.stringify(item.redaction).length;
    }
  }
  return groups;
}

function buildRedactionEvents(
  group: readonly PlannedRedaction[],
  { actor, atMs }: RedactionMeta,
): NewEvent[] {
  const lists: Redaction[][] = [];
  let bytes = Number.POSITIVE_INFINITY;
  for (const { redaction } of group) {
    if (bytes >= EVENT_BYTES_MAX) {
      lists.push([]);
      bytes = 0;
    }
    lists.at(-1)!.push(redaction);
    bytes += JSON.stringify(redaction).length;
  }
  // No reason is recorded, because it could name someone and could not be redacted in turn.
  const fields = { stream: REDACTION_STREAM, kind: REDACTION_KIND, schema: 1, atMs, actor, reason: '' };
  return lists.map((list) => ({ ...fields, id: randomUUID(), payload: encodeRedactions(list) }));
}

/** Appends unless an event after `checked` has invalidated the plan. Returns the batch's last position. */
async function appendIfUnchanged(
  { log, append }: RedactPorts,
  batch: readonly NewEvent[],
  { checked, renamed }: { checked: Position; renamed: ReadonlySet<string> },
): Promise<Position> {
  let head = checked;
  for (let attempt = 1; ; attempt++) {
    try {
      return (await append(batch, { head })).last;
    } catch (error) {
      const code = error instanceof LogError ? error.code : null;
      if ((code !== 'version-conflict' && code !== 'unresolved') || attempt >= ATTEMPTS_MAX) throw error;
      if (code === 'unresolved') continue;
    }
    for await (const event of log.read(head + 1n)) {
      if (isRedaction(event) || renamed.has(event.stream))
        throw conflict(`event ${event.position} was recorded during the redaction`);
      head = event.position;
    }
  }
}

function conflict(message: string): LogError {
  return new LogError('version-conflict', message);
}

/**
 * The audit log: events newest first, filtered and paginated, read directly from the ledger.
 *
 * There is no index. A request scans up to SCAN_EVENTS_MAX events and returns a cursor, so a search through years of
 * changes shows progress instead of blocking.
 */

import type { StoredEvent } from '#consensus/event-log.ts';
import { disclosureStream } from '#domain/admin/audit/disclosure.ts';
import { parseCanonicalJson } from '#domain/kernel/canonical-json.ts';
import { categorizeEvent, type EventCategory } from '#node/admin/audit/event-category.ts';
import { findCertificate } from '#node/admin/features/pki/certificates/known-certificates.ts';
import { eventId } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { toAuditRow } from './audit-row.ts';
import type { AuditRow, Entity, HistoryRow } from './audit-types.ts';
import { loadEntityHistory } from './entity-history.ts';

const CHUNK_EVENTS = 500n;
const SCAN_EVENTS_MAX = 10_000n; // About 100 ms of reading.
const REQUEST_EVENTS_MAX = 200; // The largest page size.

const TRACE_SEARCH_STREAM_PREFIX = disclosureStream('mails.'); // The procedures for message tracking are named `mails.*`.

/** A message search is listed under its filters, so that searching the audit log for an address finds who looked it up. */
const readSearchFilters = (payload: Uint8Array): string =>
  (parseCanonicalJson(payload) as { about: string }).about;

/** IDs of a request's first events, so that the `requestId` from a log line can be searched for. */
function eventIdsForRequest(search: string): Set<string> {
  const length = /^[0-9a-f-]{36}$/.test(search) ? REQUEST_EVENTS_MAX : 0;
  return new Set(Array.from({ length }, (_, index) => eventId(search, index)));
}

interface EventsRequest {
  readonly before: string | null;
  readonly limit: number;
  readonly search: string;
  readonly orKinds?: readonly string[];
  readonly kind?: string;
  readonly category?: EventCategory | undefined;
  readonly actor: string;
  readonly fromMs: number | null;
  readonly toMs: number | null;
}

function createEventFilter(
  request: EventsRequest,
  displayName: (event: StoredEvent) => string,
): (event: StoredEvent) => boolean {
  const search = request.search.toLowerCase();
  const actor = request.actor.toLowerCase();
  const requestEventIds = eventIdsForRequest(search);
  const isInPeriod = ({ atMs }: StoredEvent): boolean =>
    (request.fromMs === null || atMs >= request.fromMs) && (request.toMs === null || atMs <= request.toMs);
  const matchesFilters = (event: StoredEvent): boolean =>
    event.actor.toLowerCase().includes(actor) &&
    (!request.kind || event.kind === request.kind) &&
    (!request.category || categorizeEvent(event) === request.category);
  const matchesText = (event: StoredEvent): boolean =>
    search === '' ||
    request.orKinds?.includes(event.kind) ||
    `#${event.position}` === search ||
    requestEventIds.has(event.id) ||
    `${event.stream} ${displayName(event)} ${event.kind} ${event.actor} ${event.reason}`
      .toLowerCase()
      .includes(search);
  return (event) => isInPeriod(event) && matchesFilters(event) && matchesText(event);
}

/** Reads at most SCAN_EVENTS_MAX events, so it may find fewer than `limit` although there are more. */
async function scanBackwards(
  ledger: Pick<LedgerPort, 'head' | 'read'>,
  request: Pick<EventsRequest, 'before' | 'limit'>,
  matches: (event: StoredEvent) => boolean,
): Promise<{ events: StoredEvent[]; next: string | null }> {
  const head = await ledger.head();
  let before = request.before === null ? head.position + 1n : BigInt(request.before);
  if (before > head.position + 1n) before = head.position + 1n;
  const stopAt = before > SCAN_EVENTS_MAX ? before - SCAN_EVENTS_MAX : 1n;
  const events: StoredEvent[] = [];
  while (before > stopAt && events.length < request.limit) {
    const from = before - CHUNK_EVENTS > stopAt ? before - CHUNK_EVENTS : stopAt;
    const chunk = await ledger.read(from, Number(before - from));
    for (const event of chunk.toReversed()) {
      before = event.position;
      if (matches(event)) events.push(event);
      if (events.length >= request.limit) break;
    }
    if (chunk.length === 0) before = from;
  }
  return { events, next: before > 1n ? String(before) : null };
}

export function createAuditService(
  ledger: Pick<LedgerPort, 'head' | 'read' | 'readStream'>,
  models: ReadModels,
  /** Selects the events that the reader may see. */
  isVisible: (event: StoredEvent) => boolean = () => true,
) {
  const displayName = ({ stream, payload }: StoredEvent): string =>
    stream.startsWith(TRACE_SEARCH_STREAM_PREFIX)
      ? readSearchFilters(payload)
      : streamDisplayName(models, stream);
  return {
    /** Oldest first. */
    async history(entity: Entity): Promise<readonly HistoryRow[]> {
      const visible = (await loadEntityHistory(ledger, models, entity)).filter(({ event }) =>
        isVisible(event),
      );
      // Omit the payload for a rule change: the whole rule set says little about one rule.
      return visible.map(({ event, rule }) => ({
        ...toAuditRow(rule ? { ...event, payload: new Uint8Array() } : event, displayName(event)),
        rule,
      }));
    },
    /**
     * Returns events newest first, before position `before` (null starts at the head). `search` matches stream, name,
     * kind, actor and reason; events of one of `orKinds` match too. A non-empty `kind` restricts the kind, and `fromMs`
     * and `toMs` the time. `next` is the cursor to continue with, or null at the start of the log.
     */
    async events(request: EventsRequest): Promise<{ rows: readonly AuditRow[]; next: string | null }> {
      const matchesRequest = createEventFilter(request, displayName);
      const { events, next } = await scanBackwards(
        ledger,
        request,
        (event) => isVisible(event) && matchesRequest(event),
      );
      return { rows: events.map((event) => toAuditRow(event, displayName(event))), next };
    },
  };
}

/** Empty if the stream name is self-explanatory or its subject is unknown. */
export function streamDisplayName(models: ReadModels, stream: string): string {
  const id = stream.slice(stream.indexOf('/') + 1);
  switch (stream.slice(0, stream.indexOf('/'))) {
    case 'certificate':
    case 'anchor': {
      const facts = findCertificate(models, id)?.facts;
      return facts?.addresses.join(', ') || (facts?.subject ?? '');
    }
    case 'openpgp': {
      const facts = models.partnerKeys.get(id)?.facts;
      return facts?.addresses.join(', ') || (facts?.userIds[0] ?? '');
    }
    case 'key':
    case 'key-export': {
      const owner = models.ownKeys.get(id)?.facts.owner;
      if (owner?.kind === 'authority') return `authority ${owner.id}`;
      return owner?.address ?? '';
    }
    default:
      return '';
  }
}

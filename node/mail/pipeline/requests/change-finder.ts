/** Searches the event log for the changes that may have taken protection away since a message was accepted. */

import type { StoredEvent } from '#consensus/event-log.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

const PAGE_EVENTS = 200n;
/** Frequent events that cannot take protection away. Any other kind counts as a change. */
const HARMLESS_PREFIXES = [
  'Api',
  'Backup',
  'CertificateImported',
  'CertificateIssued',
  'Checkpoint',
  'CrlIssued',
  'Departure',
  'Gateway',
  'HeldMail',
  'KeyGenerated',
  'OneTimeCode',
  'Operator',
  'PartnerCapabilitiesLearnt',
  'PartnerKeyImported',
  'PdfLogin',
  'PdfPassword',
  'PdfReply',
  'PersonEnrolled',
  'PersonEquipped',
  'ProcessRestarted',
  'QueuedMail',
  'RunLevelSet',
  'TracesSearched',
  'Upgrade',
  'WebmailAccountOpened',
  'WebmailPartner',
  'WebmailPassword',
  'WebmailSender',
];

export type Change = Pick<StoredEvent, 'position' | 'atMs'>;

export type ChangeFinder = (since: bigint | number) => Promise<Change[]>;

/** `changes` includes all from `since` up to the position `head`. */
interface Search {
  readonly since: bigint | number;
  readonly head: bigint;
  readonly changes: readonly Change[];
}

export const replayPendingError = (): Error =>
  Object.assign(new Error('the rules and keys at the time of acceptance are being loaded'), {
    code: 'unavailable',
  });

/**
 * Returns a function that finds the first change after a position or time, and all that follow it in the log. Times are only
 * roughly in order, so it reads backwards until a whole page is older. Messages that wait together share one search.
 */
export function createChangeFinder(
  ledger: Pick<LedgerPort, 'read' | 'head'>,
  field: keyof Change,
): ChangeFinder {
  let lastSearch: Search = { since: Number.POSITIVE_INFINITY, head: 0n, changes: [] };
  return async (since) => {
    const { position: head } = await ledger.head();
    const base =
      lastSearch.since <= since && lastSearch.head <= head ? lastSearch : { since, head: 0n, changes: [] };
    const found: Change[] = [];
    let end = head;
    while (end > base.head) {
      const start = end - PAGE_EVENTS > base.head ? end - PAGE_EVENTS : base.head;
      const events = await readRange(ledger, start, end);
      const changes = events.filter(isChange);
      found.unshift(...changes.map((event) => ({ position: event.position, atMs: event.atMs })));
      end = start;
      if (events.every((event) => event[field] <= since)) break;
    }
    const isContinued = end === base.head;
    const changes = isContinued ? [...base.changes, ...found] : found;
    lastSearch = { since: isContinued ? base.since : since, head, changes };
    const firstIndex = changes.findIndex((change) => change[field] > since);
    return firstIndex === -1 ? [] : changes.slice(firstIndex);
  };
}

/** The events after position `start`, up to and including `end`. */
async function readRange(
  ledger: Pick<LedgerPort, 'read'>,
  start: bigint,
  end: bigint,
): Promise<StoredEvent[]> {
  const events: StoredEvent[] = [];
  while (events.length < end - start) {
    const from = start + 1n + BigInt(events.length);
    const page = await ledger.read(from, Number(end - from) + 1);
    if (page.length === 0) throw replayPendingError();
    events.push(...page);
  }
  return events;
}

const isChange = ({ kind }: StoredEvent): boolean =>
  !HARMLESS_PREFIXES.some((prefix) => kind.startsWith(prefix));

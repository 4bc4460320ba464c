/**
 * A message's progress, as its owner reports it to the holder of its copy. Pure.
 *
 * `left` lists the ids of entries that have left the queue. It also carries markers, because
 * earlier releases reject unknown fields but store and ignore these.
 * Markers contain a space, which no queue id does.
 */
import type { Progress } from './shadow-protocol.ts';

/** Followed by the encrypted outcome of one run of the pipeline. They are kept in the order of the runs. */
const OUTCOME = 'outcome ';
/** Followed by the queue ids of a run's notices, separated by commas, a space, and the encrypted notices. */
const NOTICES = 'notices ';
/** Followed by the id of a request for proofs of delivery, a space, and the sealed request. */
const PROOF = 'proof ';
/** Followed by an address that is still pending. */
const WAITING = 'waiting ';
/** Followed by an address for which an operator has bounced the message. */
const BOUNCED = 'bounced ';
/**
 * Followed by the addresses and queue ids that are on hold, one per line. They share a marker because release 0.3.0 would
 * never replace a new one.
 */
const ON_HOLD = 'on-hold ';
/** For release 0.3.0, which has no outcomes. Followed by the parts that rules have quarantined, as JSON. */
const QUARANTINED = 'quarantined ';
/** Followed by an address, a line break, and the rule that an operator has let the message skip for it. */
const RELEASED = 'released ';
/** For release 0.3.0. Followed by an address to which no later decision may send the message unencrypted. */
const TLS_BOUND = 'bound ';
/** Earlier releases report all recipients of a queue entry as done with its first one. Their reports lack this marker. */
export const PER_RECIPIENT = 'per recipient';

const STATE_MARKERS = [WAITING, ON_HOLD, QUARANTINED];

/** The queue id of a bounce: that of the failed entry, followed by one of the suffixes that `send` adds. */
const FAILURE_REPORT = /^([^@]+)\.(?:f\d+\.\d+|x\d*|b\d+)$/;

/** If this is the queue id of a bounce from `send`, the id of the entry that failed. */
export const parseBouncedQueueId = (queueId: string): string | undefined => FAILURE_REPORT.exec(queueId)?.[1];

const markerValues = (entries: Iterable<string>, marker: string): string[] =>
  [...entries].flatMap((entry) => (entry.startsWith(marker) ? [entry.slice(marker.length)] : []));

export const outcomeMarker = (sealed: string): string => `${OUTCOME}${sealed}`;

export const extractOutcomes = (entries: Iterable<string>): string[] => markerValues(entries, OUTCOME);

export const noticesMarker = (queueIds: readonly string[], sealed: string): string =>
  `${NOTICES}${queueIds.join(',')} ${sealed}`;

export const extractNotices = (entries: Iterable<string>): string[] =>
  markerValues(entries, NOTICES).map((value) => value.slice(value.indexOf(' ') + 1));

export const proofMarker = (id: string, sealed: string): string => `${PROOF}${id} ${sealed}`;

/** The requests whose proofs have not been issued. */
export const extractProofRequests = (entries: ReadonlySet<string>): { id: string; sealed: string }[] =>
  markerValues(entries, PROOF).flatMap((value) => {
    const [id = '', sealed = ''] = value.split(' ');
    return entries.has(id) ? [] : [{ id, sealed }];
  });

const findNoticeMarker = (entry: string): string | undefined =>
  [NOTICES, PROOF].find((marker) => entry.startsWith(marker));

function areNoticesSent(entry: string, entries: ReadonlySet<string>): boolean {
  const marker = findNoticeMarker(entry);
  if (marker === undefined) return false;
  const queueIds = entry.slice(marker.length, entry.indexOf(' ', marker.length)).split(',');
  return queueIds.every((queueId) => entries.has(queueId));
}

/** Grows with the progress. Notices and proofs are not counted, because they are removed once they have been sent. */
export const progressCount = ({ recipients, left }: Progress): number =>
  recipients.length + left.filter((entry) => !findNoticeMarker(entry)).length;

/** Without the markers that describe the present state of the queue and the quarantine. */
export const withoutStateMarkers = (progress: Progress): Progress => ({
  ...progress,
  left: progress.left.filter((entry) => !STATE_MARKERS.some((marker) => entry.startsWith(marker))),
});

export const waitingMarkers = (addresses: readonly string[]): string[] =>
  addresses.map((address) => `${WAITING}${address}`);

export const bouncedMarkers = (addresses: readonly string[]): string[] =>
  addresses.map((address) => `${BOUNCED}${address}`);

export const tlsBoundMarker = (address: string): string => `${TLS_BOUND}${address}`;

export const onHoldMarker = (parts: readonly string[]): string => `${ON_HOLD}${parts.join('\n')}`;

export interface QuarantinedPart {
  readonly recipients: readonly string[];
  readonly rule: string;
  readonly reason: string;
}

export const quarantinedMarker = (parts: readonly QuarantinedPart[]): string =>
  `${QUARANTINED}${JSON.stringify(parts)}`;

export const extractQuarantinedParts = (entries: Iterable<string>): QuarantinedPart[] =>
  markerValues(entries, QUARANTINED).flatMap((json) => JSON.parse(json) as QuarantinedPart[]);

export const releasedMarker = (address: string, rule: string): string => `${RELEASED}${address}\n${rule}`;

/** The rules that operators have let the message skip for all of these addresses. */
export const skippedRules = (entries: ReadonlySet<string>, addresses: readonly string[]): string[] =>
  markerValues(entries, releasedMarker(addresses[0] ?? '', '')).filter((rule) =>
    addresses.every((address) => entries.has(releasedMarker(address, rule))),
  );

/** Empty if the owner did not know. */
export const extractWaitingAddresses = (entries: readonly string[]): string[] =>
  markerValues(entries, WAITING);

export const extractBouncedAddresses = (entries: readonly string[]): string[] =>
  markerValues(entries, BOUNCED);

export const extractOnHoldParts = (entries: Iterable<string>): Set<string> =>
  new Set(markerValues(entries, ON_HOLD).flatMap((lines) => (lines === '' ? [] : lines.split('\n'))));

/** In a report from an earlier release, only the finished queue entries are trusted, because a duplicate is better than a loss. */
export const sanitiseProgress = (progress: Progress): Progress =>
  progress.left.includes(PER_RECIPIENT) ? progress : { ...progress, recipients: [] };

/**
 * An owner forgets progress when it restarts, so each report adds to the previous one. Waiting, on-hold and quarantine
 * markers are replaced instead.
 */
export function mergeProgress(previous: Progress | null | undefined, next: Progress): Progress {
  if (!previous) return next;
  const waiting = new Set(extractWaitingAddresses(next.left));
  const replaced = STATE_MARKERS.filter((marker) => next.left.some((entry) => entry.startsWith(marker)));
  const retained = previous.left.filter((entry) => !replaced.some((marker) => entry.startsWith(marker)));
  const left = new Set([...retained, ...next.left]);
  return {
    spoolId: next.spoolId,
    recipients: [
      ...new Set([...previous.recipients.filter((address) => !waiting.has(address)), ...next.recipients]),
    ],
    left: [...left].filter((entry) => !areNoticesSent(entry, left)),
  };
}

/**
 * Formats and parses the reason of an event that was first recorded outside the current log: in a gateway's offline journal,
 * or in a divergence. The reason starts with that origin. It is stored in the log, so the format must not change.
 */

export interface MergeOrigin {
  readonly kind: 'offline' | 'divergence';
  /** The gateway, or the id of the divergence. */
  readonly source: string;
}

const OFFLINE = 'made offline on ';
const DIVERGENCE = 'merged from ';
const SEPARATOR = ': ';

/** The start of the reason. It identifies the origin. */
export const formatMergeOrigin = ({ kind, source }: MergeOrigin): string =>
  `${kind === 'offline' ? OFFLINE : DIVERGENCE}${source}`;

const withOrigin = (origin: MergeOrigin, reason: string): string =>
  reason === '' ? formatMergeOrigin(origin) : `${formatMergeOrigin(origin)}${SEPARATOR}${reason}`;

export const formatOfflineReason = (gateway: string, reason: string): string =>
  withOrigin({ kind: 'offline', source: gateway }, reason);

export const formatMergedReason = (divergenceId: string, reason: string): string =>
  withOrigin({ kind: 'divergence', source: divergenceId }, reason);

/** Null unless the event was merged. If it was merged twice, the later merge counts. */
export function parseMergeOrigin(reason: string): MergeOrigin | null {
  const [start = ''] = reason.split(SEPARATOR, 1);
  if (start.startsWith(OFFLINE)) return { kind: 'offline', source: start.slice(OFFLINE.length) };
  return start.startsWith(DIVERGENCE) ? { kind: 'divergence', source: start.slice(DIVERGENCE.length) } : null;
}

/**
 * How changes that a gateway made without a majority appear in the log (docs/development/adr/0026-offline-operation.md).
 *
 * Stream `offline/<gateway>` records the end of each merge.
 */
import { accept, type Decider, type Timed } from '#domain/kernel/decider.ts';

/** The log format of the events that a merge appends. */
export const OFFLINE_LOG_FORMAT = 4;

export const offlineStream = (gateway: string): string => `offline/${gateway}`;

/** The reason of an event that was made offline. */
export const formatOfflineReason = (gateway: string, reason: string): string =>
  `made offline on ${gateway}${reason === '' ? '' : `: ${reason}`}`;

export type OfflineChangesMerged = Timed<{
  type: 'OfflineChangesMerged';
  gateway: string;
  /** The last log position that the gateway had seen, in decimal. Its offline changes refer to this position. */
  base: string;
  changes: number;
}>;

export const offlineMergeDecider: Decider<OfflineChangesMerged, OfflineChangesMerged, null> = {
  initialState: null,
  schemas: { OfflineChangesMerged: 1 },
  decide: (event) => accept(event),
  evolve: () => null,
};

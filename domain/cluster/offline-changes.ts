/**
 * How changes that a gateway made without a majority appear in the log (docs/development/adr/0026-offline-operation.md).
 *
 * Stream `offline/<gateway>` records the end of each merge.
 */
import { accept, type Decider, type Timed } from '#domain/kernel/decider.ts';

/** The log format of the events that a merge appends. */
export const OFFLINE_LOG_FORMAT = 4;

export const offlineStream = (gateway: string): string => `offline/${gateway}`;

/** An operator's offline action that contradicts what the rest of the cluster recorded meanwhile. */
export interface OfflineConflict {
  /**
   * - `erased`: it concerns an address that was erased.
   * - `operator`: its operator was disabled or given other roles, or its API token was revoked.
   * - `approval`: it would have needed an approval.
   * - `message`: one side released the message, and the other deleted or bounced it.
   * - `password`: a password was shown or resent, and the pair's password was replaced or voided.
   * - `lockout`: an unlock has cleared failed sign-ins that came after it.
   */
  readonly kind: 'erased' | 'operator' | 'approval' | 'message' | 'password' | 'lockout';
  /** The log position of the action, in decimal. */
  readonly position: string;
}

export type OfflineChangesMerged = Timed<{
  type: 'OfflineChangesMerged';
  gateway: string;
  /** The last log position that the gateway had seen, in decimal. Its offline changes refer to this position. */
  base: string;
  changes: number;
  /** Absent if there were none. Release 0.3.0 ignores it. */
  conflicts?: readonly OfflineConflict[];
}>;

export const offlineMergeDecider: Decider<OfflineChangesMerged, OfflineChangesMerged, null> = {
  initialState: null,
  schemas: { OfflineChangesMerged: 1 },
  decide: (event) => accept(event),
  evolve: () => null,
};

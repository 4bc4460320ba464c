/** The latest merges of offline journals that operators or other gateways must act on. */
import {
  formatOfflineReason,
  type OfflineChangesMerged,
  type OfflineConflict,
  offlineMergeDecider,
  wasMadeOffline,
} from '#domain/cluster/offline-changes.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { REMOVAL_KINDS } from '#domain/mail/message-actions.ts';
import { StateProjection } from './folds.ts';
import { type RecordedEvent, streamId } from './recorded-event.ts';

const RECENT_MS = 12 * HOUR_MS; // An alert about a merge is resolved before a reminder is due.

export interface OfflineMerge {
  readonly gateway: string;
  readonly position: bigint;
  readonly atMs: number;
  readonly conflicts: readonly OfflineConflict[];
  /** The spool ids of the messages that were deleted or bounced offline. */
  readonly removedIds: readonly string[];
}

interface OfflineMerges {
  merges: readonly OfflineMerge[];
  /** Those of the merges that have not ended, by the start of their reason, which names the gateway. */
  readonly removedIds: Map<string, Set<string>>;
}

export class OfflineMergesProjection extends StateProjection<OfflineMerges> {
  protected state: OfflineMerges = { merges: [], removedIds: new Map() };

  apply(event: RecordedEvent): void {
    const { removedIds } = this.state;
    if (REMOVAL_KINDS.includes(event.kind) && wasMadeOffline(event)) {
      const [origin = ''] = event.reason.split(': ', 1);
      removedIds.set(
        origin,
        (removedIds.get(origin) ?? new Set<string>()).add(streamId(event, 'mail') ?? ''),
      );
    }
    if (event.kind !== 'OfflineChangesMerged') return;
    const { gateway, at, conflicts = [] } = decodeEvent<OfflineChangesMerged>(offlineMergeDecider, event);
    const origin = formatOfflineReason(gateway, '');
    const merge = {
      gateway,
      position: event.position,
      atMs: at,
      conflicts,
      removedIds: [...(removedIds.get(origin) ?? [])],
    };
    removedIds.delete(origin);
    if (conflicts.length + merge.removedIds.length > 0) this.state.merges = [...this.listRecent(at), merge];
  }

  listRecent(nowMs: number): OfflineMerge[] {
    return this.state.merges.filter(({ atMs }) => nowMs - atMs < RECENT_MS);
  }
}

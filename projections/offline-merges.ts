/** The latest merges of offline journals and diverged events that operators or other gateways must act on. */
import { DIVERGENCE, formatMergedReason, wasMergedFromDivergence } from '#domain/cluster/divergence.ts';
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
  /** For diverged events, the ID of the divergence, since their gateway has rejoined as a new member. */
  readonly gateway: string;
  /** How the reasons of its events start. */
  readonly origin: string;
  readonly position: bigint;
  readonly atMs: number;
  readonly conflicts: readonly OfflineConflict[];
  /** The spool ids of the messages that were deleted or bounced there. */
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
    if (REMOVAL_KINDS.includes(event.kind) && (wasMadeOffline(event) || wasMergedFromDivergence(event))) {
      const [origin = ''] = event.reason.split(': ', 1);
      removedIds.set(
        origin,
        (removedIds.get(origin) ?? new Set<string>()).add(streamId(event, 'mail') ?? ''),
      );
    }
    if (event.kind === 'OfflineChangesMerged') {
      const { gateway, at, conflicts = [] } = decodeEvent<OfflineChangesMerged>(offlineMergeDecider, event);
      const origin = formatOfflineReason(gateway, '');
      this.#endMerge({ gateway, origin, position: event.position, atMs: at, conflicts });
    } else if (event.kind === 'DivergenceMerged') {
      const id = streamId(event, DIVERGENCE) ?? '';
      const origin = formatMergedReason(id, '');
      this.#endMerge({ gateway: id, origin, position: event.position, atMs: event.atMs, conflicts: [] });
    }
  }

  #endMerge(merge: Omit<OfflineMerge, 'removedIds'>): void {
    const removedIds = [...(this.state.removedIds.get(merge.origin) ?? [])];
    this.state.removedIds.delete(merge.origin);
    if (merge.conflicts.length + removedIds.length > 0)
      this.state.merges = [...this.listRecent(merge.atMs), { ...merge, removedIds }];
  }

  listRecent(nowMs: number): OfflineMerge[] {
    return this.state.merges.filter(({ atMs }) => nowMs - atMs < RECENT_MS);
  }
}

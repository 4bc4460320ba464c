/** The latest merges of offline journals and diverged events that operators or other gateways must act on. */

import { DIVERGENCE } from '#domain/cluster/divergence.ts';
import { formatMergeOrigin, parseMergeOrigin } from '#domain/cluster/merged-reason.ts';
import {
  type OfflineChangesMerged,
  type OfflineConflict,
  offlineMergeDecider,
} from '#domain/cluster/offline-changes.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import {
  HOLD_KINDS,
  type HoldChange,
  messageActionsDecider,
  REMOVAL_KINDS,
  toHoldChange,
} from '#domain/mail/message-actions.ts';
import { StateProjection } from './folds.ts';
import { type RecordedEvent, streamId } from './recorded-event.ts';

const RECENT_MS = 12 * HOUR_MS; // An alert about a merge is resolved before a reminder is due.

export interface OfflineMerge {
  /** For diverged events, the ID of the divergence, since their gateway has rejoined as a new member. */
  readonly gateway: string;
  /** The prefix of its events' reasons. */
  readonly origin: string;
  readonly position: bigint;
  readonly atMs: number;
  readonly conflicts: readonly OfflineConflict[];
  /** The spool ids of the messages that were deleted or bounced there. */
  readonly removedIds: readonly string[];
  /** The holds, the removals for whole domains and the releases that were made there, in order. */
  readonly holdChanges: readonly HoldChange[];
  /** The releases since the merge, if it has `holdChanges`. */
  readonly laterReleases: HoldChange[];
}

interface OfflineMerges {
  merges: readonly OfflineMerge[];
  /** This and `holdChanges` collect the data of unfinished merges, by the merge's `origin`. */
  readonly removedIds: Map<string, Set<string>>;
  readonly holdChanges: Map<string, HoldChange[]>;
}

/** Null unless the event was merged. */
function findOrigin({ reason }: RecordedEvent): string | null {
  const origin = parseMergeOrigin(reason);
  return origin && formatMergeOrigin(origin);
}

export class OfflineMergesProjection extends StateProjection<OfflineMerges> {
  protected state: OfflineMerges = { merges: [], removedIds: new Map(), holdChanges: new Map() };

  apply(event: RecordedEvent): void {
    const { removedIds } = this.state;
    if (HOLD_KINDS.includes(event.kind)) this.#applyHoldChange(event);
    const mergedFrom = REMOVAL_KINDS.includes(event.kind) ? findOrigin(event) : null;
    if (mergedFrom !== null)
      removedIds.set(
        mergedFrom,
        (removedIds.get(mergedFrom) ?? new Set<string>()).add(streamId(event, 'mail') ?? ''),
      );
    if (event.kind === 'OfflineChangesMerged') {
      const { gateway, at, conflicts = [] } = decodeEvent<OfflineChangesMerged>(offlineMergeDecider, event);
      const origin = formatMergeOrigin({ kind: 'offline', source: gateway });
      this.#endMerge({ gateway, origin, position: event.position, atMs: at, conflicts });
    } else if (event.kind === 'DivergenceMerged') {
      const id = streamId(event, DIVERGENCE) ?? '';
      const origin = formatMergeOrigin({ kind: 'divergence', source: id });
      this.#endMerge({ gateway: id, origin, position: event.position, atMs: event.atMs, conflicts: [] });
    }
  }

  #applyHoldChange(event: RecordedEvent): void {
    const change = toHoldChange(decodeEvent(messageActionsDecider, event));
    if (change === null) return;
    const origin = findOrigin(event);
    if (origin === null) {
      if (change.effect !== 'release') return;
      for (const merge of this.listRecent(event.atMs))
        if (merge.holdChanges.length > 0) merge.laterReleases.push(change);
      return;
    }
    const earlier = this.state.holdChanges.get(origin);
    if (earlier) earlier.push(change);
    else if (change.effect !== 'release') this.state.holdChanges.set(origin, [change]);
  }

  #endMerge(merge: Omit<OfflineMerge, 'removedIds' | 'holdChanges' | 'laterReleases'>): void {
    const removedIds = [...(this.state.removedIds.get(merge.origin) ?? [])];
    const holdChanges = this.state.holdChanges.get(merge.origin) ?? [];
    this.state.removedIds.delete(merge.origin);
    this.state.holdChanges.delete(merge.origin);
    if (merge.conflicts.length + removedIds.length + holdChanges.length > 0)
      this.state.merges = [
        ...this.listRecent(merge.atMs),
        { ...merge, removedIds, holdChanges, laterReleases: [] },
      ];
  }

  listRecent(nowMs: number): OfflineMerge[] {
    return this.state.merges.filter(({ atMs }) => nowMs - atMs < RECENT_MS);
  }
}

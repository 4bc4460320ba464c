/** Erasures in progress, and the log positions of the statements of completed ones. */

import { type ErasureInProgress, erasureDecider } from '#domain/users/erasure/erasure.ts';
import { evolve, TableProjection } from './folds.ts';
import { type RecordedEvent, streamId } from './recorded-event.ts';

export interface ErasureRecord {
  readonly address: string;
  /** The position of the statement, or of the latest event while in progress. */
  readonly position: bigint;
  readonly atMs: number;
  readonly actor: string;
  readonly reason: string;
  /** Null once the erasure is complete. */
  readonly underWay: ErasureInProgress | null;
}

/** By address, oldest first. */
export class ErasuresProjection extends TableProjection<readonly ErasureRecord[]> {
  apply(event: RecordedEvent): void {
    const address = streamId(event, 'erasure');
    if (address === null) return;
    const before = this.rows.get(address) ?? [];
    const underWay = evolve(erasureDecider, before.at(-1)?.underWay ?? null, event);
    const { position, atMs, actor, reason } = event;
    const ended = before.filter((item) => item.underWay === null);
    this.rows.set(address, [...ended, { address, position, atMs, actor, reason, underWay }]);
  }

  /** `address` must be an `addressKey`. Returns null if it was never erased. */
  lastOf(address: string): ErasureRecord | null {
    return this.rows.get(address)?.at(-1) ?? null;
  }

  all(): ErasureRecord[] {
    return [...this.rows.values()].flat();
  }
}

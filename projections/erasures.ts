/** Erasures: those that are under way, and where the statements of the others stand in the log. */

import { type ErasureInProgress, erasureDecider } from '#domain/users/erasure/erasure.ts';
import { evolve, TableProjection } from './folds.ts';
import { type RecordedEvent, streamId } from './recorded-event.ts';

export interface ErasureRecord {
  readonly address: string;
  /** Of the statement; of its last event while it is under way. */
  readonly position: bigint;
  readonly atMs: number;
  readonly actor: string;
  readonly reason: string;
  /** Null: it has ended. */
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

  /** `address`: its `addressKey`. Null: it was never erased. */
  lastOf(address: string): ErasureRecord | null {
    return this.rows.get(address)?.at(-1) ?? null;
  }

  all(): ErasureRecord[] {
    return [...this.rows.values()].flat();
  }
}

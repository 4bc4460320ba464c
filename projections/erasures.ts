/** Erasures: those that are under way, and where the statements of the others stand in the log. */
import { decodeEvent } from '#domain/kernel/decider.ts';
import { type ErasureEvent, type ErasureUnderWay, erasureDecider } from '#domain/users/erasure/erasure.ts';
import { type Projection, type RecordedEvent, refill, streamId } from './recorded-event.ts';

export interface ErasureRecord {
  readonly address: string;
  /** Of the statement; of its last event while it is under way. */
  readonly position: bigint;
  readonly atMs: number;
  readonly actor: string;
  readonly reason: string;
  /** Null: it has ended. */
  readonly underWay: ErasureUnderWay | null;
}

type ByAddress = ReadonlyMap<string, readonly ErasureRecord[]>;

export class ErasuresProjection implements Projection<ByAddress> {
  /** Oldest first. */
  readonly #byAddress = new Map<string, readonly ErasureRecord[]>();

  apply(event: RecordedEvent): void {
    const address = streamId(event, 'erasure');
    if (address === null) return;
    const before = this.#byAddress.get(address) ?? [];
    const change = decodeEvent<ErasureEvent>(erasureDecider, event);
    const underWay = erasureDecider.evolve(before.at(-1)?.underWay ?? null, change);
    const { position, atMs, actor, reason } = event;
    const ended = before.filter((one) => one.underWay === null);
    this.#byAddress.set(address, [...ended, { address, position, atMs, actor, reason, underWay }]);
  }

  save(): ByAddress {
    return this.#byAddress;
  }

  restore(saved: ByAddress): void {
    refill(this.#byAddress, saved);
  }

  /** `address`: its `addressKey`. Null: it was never erased. */
  lastOf(address: string): ErasureRecord | null {
    return this.#byAddress.get(address)?.at(-1) ?? null;
  }

  all(): ErasureRecord[] {
    return [...this.#byAddress.values()].flat();
  }
}

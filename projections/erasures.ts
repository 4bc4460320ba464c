/** Erasures in progress, and the log positions of the statements of completed ones. */

import { type ErasureInProgress, erasureDecider } from '#domain/users/erasure/erasure.ts';
import { replaceAddresses, someString } from '#domain/users/erasure/mentions.ts';
import { type ErasedAddress, PseudonymIndex, pseudonymFor } from '#domain/users/erasure/pseudonym.ts';
import { evolve, TableProjection } from './folds.ts';
import { type RecordedEvent, streamId } from './recorded-event.ts';

export interface ErasureRecord {
  /** The pseudonym, once the log has been redacted. */
  readonly address: string;
  /** The position of the statement, or of the latest event while in progress. */
  readonly position: bigint;
  readonly atMs: number;
  readonly actor: string;
  readonly reason: string;
  /** Null once the erasure is complete. */
  readonly inProgress: ErasureInProgress | null;
  /** Null for an erasure by an earlier version. */
  readonly erased: ErasedAddress | null;
}

type IndexEntry = ErasedAddress & { readonly record: ErasureRecord };

/** By address or pseudonym, oldest first. */
export class ErasuresProjection extends TableProjection<readonly ErasureRecord[]> {
  #index: PseudonymIndex<IndexEntry> | null = null;

  apply(event: RecordedEvent): void {
    const address = streamId(event, 'erasure');
    if (address === null) return;
    const before = this.rows.get(address) ?? [];
    const previous = before.at(-1)?.inProgress ?? null;
    const inProgress = evolve(erasureDecider, previous, event);
    const latest = inProgress ?? previous;
    const erased = latest?.pseudonym ? { ...latest.pseudonym, untilMs: latest.at } : null;
    const { position, atMs, actor, reason } = event;
    const completed = before.filter((erasure) => erasure.inProgress === null);
    this.rows.set(address, [...completed, { address, position, atMs, actor, reason, inProgress, erased }]);
    this.#index = null;
  }

  override restore(saved: ReadonlyMap<string, readonly ErasureRecord[]>): void {
    super.restore(saved);
    this.#index = null;
  }

  /** The erasures of an address or with this pseudonym, oldest first. `address` must be an `addressKey`. */
  listByAddress(address: string): ErasureRecord[] {
    const byDigest = this.#getIndex().findByAddress(address);
    const all = new Set([...(this.rows.get(address) ?? []), ...byDigest.map(({ record }) => record)]);
    return [...all].sort((a, b) => Number(a.position - b.position));
  }

  /** Returns null if the address was never erased. */
  findLatest(address: string): ErasureRecord | null {
    return this.listByAddress(address).at(-1) ?? null;
  }

  /** The pseudonyms under which the log keeps this address's remaining data. */
  listPseudonyms(address: string): string[] {
    return this.#getIndex()
      .findByAddressOrBase(address)
      .map((erased) => pseudonymFor(erased, address));
  }

  /** Whether a value from that time contains an address that has been erased since. */
  containsErasedAddress(value: unknown, atMs: number): boolean {
    const isErased = (address: string): boolean =>
      this.#getIndex()
        .findByAddressOrBase(address)
        .some(({ untilMs }) => atMs <= untilMs);
    const removeErased = (text: string): string =>
      replaceAddresses(text, (address) => (isErased(address) ? '' : null));
    return this.rows.size > 0 && someString(value, (text) => removeErased(text) !== text);
  }

  all(): ErasureRecord[] {
    return [...this.rows.values()].flat();
  }

  #getIndex(): PseudonymIndex<IndexEntry> {
    this.#index ??= new PseudonymIndex(
      this.all().flatMap((record) => (record.erased ? [{ ...record.erased, record }] : [])),
    );
    return this.#index;
  }
}

/** A map of limited size. Unlike in an LRU cache, reading an entry does not make it last longer. */

const ENTRIES_MAX = 50_000; // A busy hour's addresses, at a few hundred bytes each.

export class BoundedMap<Value> extends Map<string, Value> {
  /** Evicts the entry that was written longest ago when the map is full. */
  override set(key: string, value: Value): this {
    this.delete(key);
    super.set(key, value);
    if (this.size > ENTRIES_MAX) this.delete(this.keys().next().value as string);
    return this;
  }
}

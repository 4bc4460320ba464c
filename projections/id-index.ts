/**
 * A multimap from a key (an address, a public key) to ids. Most keys have one id, which is stored without an array;
 * that matters with 100,000 external users.
 */
const COPY_THRESHOLD = 16; // Shorter arrays are copied, because one that grows in place reserves this many spare slots.

export class IdIndex {
  readonly #ids = new Map<string, string | string[]>();

  /** Appends `id`, which must not be present yet. */
  add(key: string, id: string): void {
    const existing = this.#ids.get(key);
    if (Array.isArray(existing) && existing.length >= COPY_THRESHOLD) existing.push(id);
    else this.#ids.set(key, existing === undefined ? id : this.get(key).concat(id));
  }

  remove(key: string, id: string): void {
    const existing = this.get(key);
    const index = existing.indexOf(id);
    if (index < 0) return;
    if (existing.length === 1) this.#ids.delete(key);
    else this.#ids.set(key, existing.length === 2 ? existing[1 - index]! : existing.toSpliced(index, 1));
  }

  /** In the order they were added. */
  get(key: string): readonly string[] {
    const ids = this.#ids.get(key);
    if (ids === undefined) return [];
    return typeof ids === 'string' ? [ids] : ids;
  }

  clear(): void {
    this.#ids.clear();
  }
}

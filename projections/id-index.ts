/**
 * Ids of things by what people look for: an address, a public key. Most have one only, which costs no list of its own: with
 * 100,000 partners that is what counts.
 */
const COPIED_MAX = 16; // A list that grows in place keeps room for as many more.

export class IdIndex {
  readonly #ids = new Map<string, string | string[]>();

  /** Behind those that are there; `id` is none of them. */
  add(key: string, id: string): void {
    const present = this.#ids.get(key);
    if (Array.isArray(present) && present.length >= COPIED_MAX) present.push(id);
    else this.#ids.set(key, present === undefined ? id : this.of(key).concat(id));
  }

  remove(key: string, id: string): void {
    const present = this.of(key);
    const at = present.indexOf(id);
    if (at < 0) return;
    if (present.length === 1) this.#ids.delete(key);
    else this.#ids.set(key, present.length === 2 ? present[1 - at]! : present.toSpliced(at, 1));
  }

  /** In the order they were added. */
  of(key: string): readonly string[] {
    const ids = this.#ids.get(key);
    return ids === undefined ? [] : typeof ids === 'string' ? [ids] : ids;
  }

  clear(): void {
    this.#ids.clear();
  }
}

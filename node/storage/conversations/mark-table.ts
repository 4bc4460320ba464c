/**
 * A hash table of marks with open addressing. A `Map` would need several times the memory, and is limited to 16 million
 * entries.
 */
import type { ConversationFlags } from '#domain/policy/planning/conversation-marks.ts';
import { entryDigest, entryMarks, toEntry } from './mark-files.ts';

const INITIAL_SLOTS = 1024;
const LOAD_FACTOR_MAX = 0.75; // The share of used slots above which the table grows.

export class MarkTable {
  /** 0 is a free slot. */
  #slots = new Float64Array(INITIAL_SLOTS);
  #count = 0;

  get(digest: number): ConversationFlags {
    return entryMarks(this.#slots[this.#findSlot(digest)]!);
  }

  add(entry: number): void {
    const digest = entryDigest(entry);
    const slot = this.#findSlot(digest);
    const existing = this.#slots[slot]!;
    this.#slots[slot] = toEntry(digest, entryMarks(existing) | entryMarks(entry));
    if (existing === 0) this.#count += 1;
    if (this.#count > this.#slots.length * LOAD_FACTOR_MAX) this.#grow();
  }

  #findSlot(digest: number): number {
    const slots = this.#slots;
    let slot = digest % slots.length;
    while (slots[slot] !== 0 && entryDigest(slots[slot]!) !== digest) slot = (slot + 1) % slots.length;
    return slot;
  }

  #grow(): void {
    const entries = this.#slots;
    this.#slots = new Float64Array(entries.length * 2);
    for (const entry of entries) if (entry !== 0) this.#slots[this.#findSlot(entryDigest(entry))] = entry;
  }
}

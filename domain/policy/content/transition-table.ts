/** The fast path of a pattern search: a flat table of the transitions on Latin-1 characters that end no match. */
import type { StateSet } from '#domain/kernel/text/regexp-automaton.ts';

const ROW_SIZE = 256;
/** A row's offset fits in 16 bits. Further state sets take the slow path. */
const ROWS_MAX = 256;
const UNKNOWN = 0;

export class TransitionTable {
  readonly #next = new Uint16Array(ROWS_MAX * ROW_SIZE);
  /** By row. Row 0 stays empty. */
  readonly #stateSets: (StateSet | null)[] = [null];
  /** The offset of each state set's row. */
  readonly #rows = new Map<StateSet, number>();

  add(from: StateSet, code: number, to: StateSet): void {
    if (code >= ROW_SIZE || to.hasMatch) return;
    const row = this.#assignRow(from);
    if (row !== UNKNOWN) this.#next[row | code] = this.#assignRow(to);
  }

  /** Advances the cursor while the table has the transition, and returns the position that it reached. */
  skim(cursor: { stateSet: StateSet }, codes: Uint16Array, from: number, to: number): number {
    const table = this.#next;
    let row = this.#rows.get(cursor.stateSet) ?? UNKNOWN;
    let position = from;
    for (; position < to; position += 1) {
      const code = codes[position]!;
      if (code >= ROW_SIZE) break;
      const next = table[row | code]!;
      if (next === UNKNOWN) break;
      row = next;
    }
    cursor.stateSet = this.#stateSets[row / ROW_SIZE] ?? cursor.stateSet;
    return position;
  }

  #assignRow(stateSet: StateSet): number {
    if (!this.#rows.has(stateSet) && this.#stateSets.length < ROWS_MAX)
      this.#rows.set(stateSet, (this.#stateSets.push(stateSet) - 1) * ROW_SIZE);
    return this.#rows.get(stateSet) ?? UNKNOWN;
  }
}

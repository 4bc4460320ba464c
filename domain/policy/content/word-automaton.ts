/** An Aho–Corasick automaton: it finds any number of symbol sequences with one step per symbol. */
import { COMMON_SYMBOLS, GAP } from './word-symbols.ts';

/** The first states that scans visit, which are the commonest, get a row in the cache: at most 2.4 MB. */
const ROWS_MAX = 32_768;

/** Where the search in one text stands. */
export interface Cursor<Value> {
  state: number;
  /** The position of the current window in the whole text. */
  offset: number;
  readonly onMatch: (value: Value, position: number) => void;
}

/** The sequences that end at a state. */
interface Ending<Value> {
  readonly values: Value[];
  /** Those that end at its longest suffix. */
  readonly shorter: Ending<Value> | null;
}

export class WordAutomaton<Value> {
  /** The edges of the trie, as a hash table with open addressing. A slot holds the state that its edge leads to. */
  readonly #slots: Int32Array;
  readonly #parent: Int32Array;
  readonly #symbol: Uint16Array;
  /** The state of the longest proper suffix. */
  readonly #fallback: Int32Array;
  /** The index in `#endings` of the state's own ending, or of that of its longest suffix; 0 if there is none. */
  readonly #output: Int32Array;
  readonly #endings: (Ending<Value> | null)[] = [null];
  /** Transitions between rows. One at which a sequence ends is negated, and an unknown one is 0. Row 0 stays empty. */
  readonly #cache: Int16Array;
  readonly #rowByState: Uint16Array;
  readonly #stateByRow: number[] = [0];

  constructor(sequences: readonly (readonly [symbols: readonly number[], value: Value])[]) {
    const size = sequences.reduce((sum, [symbols]) => sum + symbols.length, 1);
    this.#slots = new Int32Array(2 ** Math.ceil(Math.log2(size * 2)));
    this.#parent = new Int32Array(size);
    this.#symbol = new Uint16Array(size);
    this.#fallback = new Int32Array(size);
    this.#output = new Int32Array(size);
    this.#cache = new Int16Array(Math.min(size + 1, ROWS_MAX) * COMMON_SYMBOLS);
    this.#rowByState = new Uint16Array(size);
    // Built level by level, so that a state's suffixes are complete before it, and have lower numbers.
    let count = 1;
    let pending = sequences.map(([symbols, value]) => ({ symbols, value, state: 0 }));
    for (let depth = 0; pending.length > 0; depth += 1) {
      for (const sequence of pending) {
        const symbol = sequence.symbols[depth]!;
        const slot = this.#findSlot(sequence.state, symbol);
        if (this.#slots[slot] === 0) this.#add(count++, slot, sequence.state, symbol);
        sequence.state = this.#slots[slot]!;
        if (depth === sequence.symbols.length - 1) this.#addOutput(sequence.state, sequence.value);
      }
      pending = pending.filter(({ symbols }) => symbols.length > depth + 1);
    }
  }

  /** The first state is 0. A gap after a gap changes nothing. */
  next(state: number, symbol: number): number {
    const row = symbol < COMMON_SYMBOLS ? this.#assignRow(state) : 0;
    const index = row * COMMON_SYMBOLS + symbol;
    const cached = row === 0 ? 0 : this.#cache[index]!;
    if (cached !== 0) return this.#stateByRow[Math.abs(cached)]!;
    const isRepeatedGap = symbol === GAP && state !== 0 && this.#symbol[state] === GAP;
    const next = isRepeatedGap ? state : this.#follow(state, symbol);
    const sign = this.hasMatches(next) && !isRepeatedGap ? -1 : 1;
    if (row !== 0) this.#cache[index] = sign * this.#assignRow(next);
    return next;
  }

  /** The fast path: advances the cursor while `symbols` has the character and the cache has the transition. */
  skim(cursor: Cursor<Value>, codes: Uint16Array, from: number, to: number, symbols: Int8Array): number {
    const cache = this.#cache;
    const rowSize = COMMON_SYMBOLS;
    let row = this.#rowByState[cursor.state]!;
    let index = from;
    if (row === 0) return index;
    for (; index < to; index += 1) {
      const code = codes[index]!;
      if (code >= 256) break;
      const symbol = symbols[code]!;
      if (symbol < 0) break;
      const next = cache[(Math.imul(row, rowSize) + symbol) | 0]!;
      if (next > 0) row = next;
      else if (next === 0) break;
      else {
        row = -next;
        this.reportMatches(this.#stateByRow[row]!, index + cursor.offset, cursor.onMatch);
      }
    }
    cursor.state = this.#stateByRow[row]!;
    return index;
  }

  hasMatches(state: number): boolean {
    return this.#output[state] !== 0;
  }

  /** Reports the sequences that end at a state, longest first. */
  reportMatches(state: number, position: number, onMatch: (value: Value, position: number) => void): void {
    for (let ending = this.#endings[this.#output[state]!]; ending; ending = ending.shorter)
      for (const value of ending.values) onMatch(value, position);
  }

  /** 0 once the cache is full. */
  #assignRow(state: number): number {
    if (this.#rowByState[state] === 0 && this.#stateByRow.length < ROWS_MAX)
      this.#rowByState[state] = this.#stateByRow.push(state) - 1;
    return this.#rowByState[state]!;
  }

  #add(state: number, slot: number, parent: number, symbol: number): void {
    const fallback = parent === 0 ? 0 : this.#follow(this.#fallback[parent]!, symbol);
    this.#slots[slot] = state;
    this.#parent[state] = parent;
    this.#symbol[state] = symbol;
    this.#fallback[state] = fallback;
    this.#output[state] = this.#output[fallback]!;
  }

  #addOutput(state: number, value: Value): void {
    const inherited = this.#output[this.#fallback[state]!]!;
    if (this.#output[state] === inherited)
      this.#output[state] = this.#endings.push({ values: [], shorter: this.#endings[inherited]! }) - 1;
    const { values } = this.#endings[this.#output[state]!]!;
    if (!values.includes(value)) values.push(value);
  }

  #follow(state: number, symbol: number): number {
    for (let suffix = state; ; suffix = this.#fallback[suffix]!) {
      const next = this.#slots[this.#findSlot(suffix, symbol)]!;
      if (next !== 0 || suffix === 0) return next;
    }
  }

  /** The slot of an edge, or the free slot where it belongs. */
  #findSlot(parent: number, symbol: number): number {
    const mask = this.#slots.length - 1;
    const hash = Math.imul(parent * 67 + symbol, 0x9e3779b1);
    for (let slot = (hash ^ (hash >>> 15)) & mask; ; slot = (slot + 1) & mask) {
      const state = this.#slots[slot]!;
      if (state === 0 || (this.#parent[state] === parent && this.#symbol[state] === symbol)) return slot;
    }
  }
}

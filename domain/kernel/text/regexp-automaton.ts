/** Runs a compiled regular expression: simulates the NFA, and caches each set of states and its transitions (a lazy DFA). */
import type { Assertion, Program, State } from './regexp-program.ts';

/** The kind of character next to a position, for `^`, `$` and `\b`. */
type CharacterClass = 'end' | 'word' | 'other';

/** Stands for a character beyond either end of the text. */
export const END = -1;

export interface StateSet {
  readonly states: readonly number[];
  readonly before: CharacterClass;
  /** A match ended just before the last character. Only that character could decide a `$` or `\b`. */
  readonly hasMatch: boolean;
  readonly afterAscii: (StateSet | undefined)[];
  readonly afterOther: Map<number, StateSet>;
}

export interface Automaton {
  /** The set at a position that follows the code point `previous`. */
  start(previous: number): StateSet;
  /** Computes a transition. Use `advance`, which looks in the cache first. */
  step(set: StateSet, code: number): StateSet;
}

interface Options {
  /** A match must begin where the automaton starts. */
  readonly isAnchored?: boolean;
  /** `^` and `$` also match at line breaks. */
  readonly isMultiline?: boolean;
}

const SETS_MAX = 2000; // The cache is then cleared, which bounds memory and keeps time linear.
const CHARACTERS_MAX = 1000; // Cached transitions per set; most texts have fewer than 100 distinct characters.
const ASCII_SIZE = 128;
const LINE_FEED = 0x0a;
const WORD = /\w/iu;

export function advance(automaton: Automaton, set: StateSet, code: number): StateSet {
  const cached = code >= 0 && code < ASCII_SIZE ? set.afterAscii[code] : set.afterOther.get(code);
  return cached ?? automaton.step(set, code);
}

export const createAutomaton = (program: Program, options: Options = {}): Automaton =>
  new LazyDfa(program, options);

class LazyDfa implements Automaton {
  readonly #program: Program;
  readonly #options: Options;
  readonly #sets = new Map<string, StateSet>();
  #starts: Partial<Record<CharacterClass, StateSet>> = {};

  constructor(program: Program, options: Options) {
    this.#program = program;
    this.#options = options;
  }

  start(previous: number): StateSet {
    const before = this.#classify(previous);
    const set =
      this.#starts[before] ??
      this.#intern({
        states: this.#options.isAnchored ? [this.#program.start] : [],
        before,
        hasMatch: false,
      });
    this.#starts[before] = set;
    return set;
  }

  step(set: StateSet, code: number): StateSet {
    const characterClass = this.#classify(code);
    const from = this.#options.isAnchored ? set.states : [...set.states, this.#program.start];
    const character = code === END ? null : String.fromCodePoint(code);
    const reached = new Set<number>();
    let hasMatch = false;
    for (const state of epsilonClosure(this.#program, from, set.before, characterClass)) {
      if (state.kind === 'accept') hasMatch = true;
      else if (character !== null && state.matches(character)) reached.add(state.next);
    }
    const states = [...reached].sort((a, b) => a - b);
    const next = this.#intern({ states, before: characterClass, hasMatch });
    if (set.afterOther.size >= CHARACTERS_MAX) set.afterOther.clear();
    if (code >= 0 && code < ASCII_SIZE) set.afterAscii[code] = next;
    else set.afterOther.set(code, next);
    return next;
  }

  #classify(code: number): CharacterClass {
    if (code === END || (this.#options.isMultiline && code === LINE_FEED)) return 'end';
    return WORD.test(String.fromCodePoint(code)) ? 'word' : 'other';
  }

  #intern({ states, before, hasMatch }: Pick<StateSet, 'states' | 'before' | 'hasMatch'>): StateSet {
    const key = `${before} ${hasMatch} ${states.join()}`;
    const cached = this.#sets.get(key);
    if (cached) return cached;
    if (this.#sets.size >= SETS_MAX) this.#clearCache();
    const created: StateSet = { states, before, hasMatch, afterAscii: [], afterOther: new Map() };
    this.#sets.set(key, created);
    return created;
  }

  #clearCache(): void {
    // A scan that still holds an old set must not keep all the others alive.
    for (const old of this.#sets.values()) {
      old.afterAscii.length = 0;
      old.afterOther.clear();
    }
    this.#sets.clear();
    this.#starts = {};
  }
}

type ReachedState = Extract<State, { kind: 'character' | 'accept' }>;

/** The states reachable without consuming a character. */
function epsilonClosure(
  { states }: Program,
  from: readonly number[],
  before: CharacterClass,
  after: CharacterClass,
): ReachedState[] {
  const pending = [...from];
  const seen = new Set<number>();
  const reached: ReachedState[] = [];
  for (let index = pending.pop(); index !== undefined; index = pending.pop()) {
    if (seen.has(index)) continue;
    seen.add(index);
    const state = states[index]!;
    if (state.kind === 'split') pending.push(state.first, state.second);
    else if (state.kind !== 'assertion') reached.push(state);
    else if (assertionHolds(state.assertion, before, after)) pending.push(state.next);
  }
  return reached;
}

function assertionHolds(assertion: Assertion, before: CharacterClass, after: CharacterClass): boolean {
  if (assertion === '^') return before === 'end';
  if (assertion === '$') return after === 'end';
  return ((before === 'word') !== (after === 'word')) === (assertion === '\\b');
}

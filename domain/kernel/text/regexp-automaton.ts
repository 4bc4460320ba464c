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
const LINE_FEED = 0x0a;
const WORD = /\w/iu;

export function advance(automaton: Automaton, set: StateSet, code: number): StateSet {
  return (
    (code >= 0 && code < 128 ? set.afterAscii[code] : set.afterOther.get(code)) ?? automaton.step(set, code)
  );
}

export function createAutomaton(program: Program, { isAnchored, isMultiline }: Options = {}): Automaton {
  const cache = new Map<string, StateSet>();
  let starts: Partial<Record<CharacterClass, StateSet>> = {};
  const classify = (code: number): CharacterClass => {
    if (code === END || (isMultiline && code === LINE_FEED)) return 'end';
    return WORD.test(String.fromCodePoint(code)) ? 'word' : 'other';
  };
  const internSet = (states: readonly number[], before: CharacterClass, hasMatch: boolean): StateSet => {
    const key = `${before} ${hasMatch} ${states.join()}`;
    const cached = cache.get(key);
    if (cached) return cached;
    if (cache.size >= SETS_MAX) {
      // A scan that still holds an old set must not keep all the others alive.
      for (const old of cache.values()) {
        old.afterAscii.length = 0;
        old.afterOther.clear();
      }
      cache.clear();
      starts = {};
    }
    const created: StateSet = { states, before, hasMatch, afterAscii: [], afterOther: new Map() };
    cache.set(key, created);
    return created;
  };
  return {
    start(previous) {
      const characterClass = classify(previous);
      const set =
        starts[characterClass] ?? internSet(isAnchored ? [program.start] : [], characterClass, false);
      starts[characterClass] = set;
      return set;
    },
    step(set, code) {
      const characterClass = classify(code);
      const from = isAnchored ? set.states : [...set.states, program.start];
      const character = code === END ? null : String.fromCodePoint(code);
      const states = new Set<number>();
      let hasMatch = false;
      for (const state of epsilonClosure(program, from, set.before, characterClass)) {
        if (state.kind === 'accept') hasMatch = true;
        else if (character !== null && state.matches(character)) states.add(state.next);
      }
      const next = internSet(
        [...states].sort((a, b) => a - b),
        characterClass,
        hasMatch,
      );
      if (set.afterOther.size >= CHARACTERS_MAX) set.afterOther.clear();
      if (code >= 0 && code < 128) set.afterAscii[code] = next;
      else set.afterOther.set(code, next);
      return next;
    },
  };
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

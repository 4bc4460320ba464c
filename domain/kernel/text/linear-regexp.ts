/**
 * Regular expression matching in linear time. JavaScript's backtracking matcher can take minutes for `a*a*a*b` on a few
 * lines of text.
 *
 * This simulates the NFA, caching each set of states and its transitions (a lazy DFA). It reports whether there is a
 * match, not where.
 */

/** What is next to a position, for `^`, `$` and `\b`. */
type Side = 'end' | 'word' | 'other';

interface StateSet {
  readonly states: readonly number[];
  readonly before: Side;
  readonly after: Map<string, StateSet | 'found'>;
}

const SETS_MAX = 2000; // The cache is then cleared, which bounds memory and keeps time linear.
const CHARACTERS_MAX = 1000; // Cached transitions per set; most texts have fewer than 100 distinct characters.
const WORD = /\w/iu;

const sideOf = (character: string): Side => (WORD.test(character) ? 'word' : 'other');

/** Returns null if the expression is too large. It must be valid in JavaScript with the flags `iu`. */
export function linearRegExp(source: string): ((text: string) => boolean) | null {
  const program = compileProgram(source);
  if (program === null) return null;
  if (!canBacktrack(source)) {
    const regexp = new RegExp(source, 'iu');
    return (text) => regexp.test(text);
  }
  const known = new Map<string, StateSet>();
  const setOf = (states: readonly number[], before: Side): StateSet => {
    const key = `${before} ${states.join()}`;
    const found = known.get(key);
    if (found) return found;
    if (known.size >= SETS_MAX) known.clear();
    const created: StateSet = { states, before, after: new Map() };
    known.set(key, created);
    return created;
  };
  const step = ({ states, before }: StateSet, character: string): StateSet | 'found' => {
    const side = sideOf(character);
    const reached = reachable(program, states, before, side);
    if (reached === 'found') return 'found';
    const next = new Set<number>();
    for (const state of reached) if (state.fits(character)) next.add(state.next);
    return setOf(
      [...next].sort((a, b) => a - b),
      side,
    );
  };
  return (text) => {
    let set = setOf([], 'end');
    for (const character of text) {
      let next = set.after.get(character);
      if (next === undefined) {
        next = step(set, character);
        if (set.after.size >= CHARACTERS_MAX) set.after.clear();
        set.after.set(character, next);
      }
      if (next === 'found') return true;
      set = next;
    }
    return reachable(program, set.states, set.before, 'end') === 'found';
  };
}

/** Without quantifiers or alternation the native matcher cannot backtrack, and is faster. */
const canBacktrack = (source: string): boolean => /[*+?{|]/.test(source);

type CharacterState = Extract<Program['states'][number], { kind: 'character' }>;

/** The states reachable without consuming a character. Includes the start state, since a match may begin anywhere. */
function reachable(
  { states, start }: Program,
  from: readonly number[],
  before: Side,
  after: Side,
): CharacterState[] | 'found' {
  const open = [...from, start];
  const seen = new Set<number>();
  const characters: CharacterState[] = [];
  for (let index = open.pop(); index !== undefined; index = open.pop()) {
    if (seen.has(index)) continue;
    seen.add(index);
    const state = states[index]!;
    if (state.kind === 'found') return 'found';
    if (state.kind === 'character') characters.push(state);
    else if (state.kind === 'both') open.push(state.first, state.second);
    else if (assertionHolds(state.assertion, before, after)) open.push(state.next);
  }
  return characters;
}

function assertionHolds(assertion: '^' | '$' | '\\b' | '\\B', before: Side, after: Side): boolean {
  if (assertion === '^') return before === 'end';
  if (assertion === '$') return after === 'end';
  return ((before === 'word') !== (after === 'word')) === (assertion === '\\b');
}

// The compiler from a regular expression to an NFA. The expression must be valid in JavaScript with the flags `iu`,
// without lookaround or backreferences.
//
// Only the structure is parsed here. Matching a single character, such as `[a-z]` or `\p{L}`, is left to JavaScript.

/** `next` is the index of the following state. */
export type State =
  | { readonly kind: 'character'; readonly fits: (character: string) => boolean; next: number }
  | { readonly kind: 'both'; first: number; second: number }
  | { readonly kind: 'here'; readonly assertion: '^' | '$' | '\\b' | '\\B'; next: number }
  | { readonly kind: 'found' };

export interface Program {
  readonly states: readonly State[];
  readonly start: number;
}

const STATES_MAX = 10_000; // Enough for `.{1,5000}`. More is probably a mistake, and slows down every character.
const QUANTIFIER = /(?:([*+?])|\{(\d+)(?:(,)(\d*))?\})\??/uy;
const GROUP = /\((?:\?:|\?<[^>=!][^>]*>)?/uy;
/** An escape, a class, or any other character. */
const ATOM =
  /\\(?:[pP]\{[^}]*\}|u\{[^}]*\}|u[\da-f]{4}(?:\\u[\da-f]{4})?|x[\da-f]{2}|c[a-z]|.)|\[(?:\\.|[^\]\\])*\]|[^\\[]/iuy;
const ASSERTIONS: ReadonlySet<string> = new Set(['^', '$', '\\b', '\\B']);

/** Builds a fragment that leads to the state `next`, and returns its first state. */
type Fragment = (next: number) => number;

/** Returns null if the expression needs too many states or uses unsupported syntax. */
function compileProgram(source: string): Program | null {
  const states: State[] = [];
  let at = 0;

  const add = (state: State): number => {
    if (states.length >= STATES_MAX) throw new TooLarge();
    return states.push(state) - 1;
  };
  const take = (token: RegExp): RegExpExecArray | null => {
    token.lastIndex = at;
    const match = token.exec(source);
    if (match) at = token.lastIndex;
    return match;
  };

  function alternatives(): Fragment {
    const parts = [sequence()];
    while (source[at] === '|') {
      at += 1;
      parts.push(sequence());
    }
    return (next) =>
      parts.map((part) => part(next)).reduceRight((second, first) => add({ kind: 'both', first, second }));
  }

  function sequence(): Fragment {
    const parts: Fragment[] = [];
    while (at < source.length && source[at] !== '|' && source[at] !== ')') parts.push(repeated(one()));
    return (next) => parts.reduceRight((following, part) => part(following), next);
  }

  function one(): Fragment {
    if (source[at] === '(') {
      if (source.startsWith('(?', at) && !/^\(\?[:<]/.test(source.slice(at, at + 3))) throw new TooLarge();
      take(GROUP);
      const inner = alternatives();
      at += 1; // Skip the `)`.
      return inner;
    }
    const [atom] = take(ATOM) ?? [];
    if (atom === undefined) throw new TooLarge();
    if (ASSERTIONS.has(atom)) return (next) => add({ kind: 'here', assertion: atom as '^', next });
    const fits = characterMatcher(atom);
    return (next) => add({ kind: 'character', fits, next });
  }

  function repeated(part: Fragment): Fragment {
    const match = take(QUANTIFIER);
    if (!match) return part;
    const [, sign, min = '0', comma, max = ''] = match;
    if (sign !== undefined) return times(part, sign === '+' ? 1 : 0, sign === '?' ? 1 : null);
    return times(part, Number(min), comma === undefined ? Number(min) : max === '' ? null : Number(max));
  }

  /** A null `max` means unbounded. */
  function times(part: Fragment, min: number, max: number | null): Fragment {
    if (Math.max(min, max ?? 0) > STATES_MAX) throw new TooLarge();
    return (next) => {
      let begin = next;
      if (max === null) {
        const loop = { kind: 'both' as const, first: next, second: next };
        begin = add(loop);
        loop.first = part(begin);
      }
      for (let n = min; n < (max ?? 0); n += 1)
        begin = add({ kind: 'both', first: part(begin), second: next });
      for (let n = 0; n < min; n += 1) begin = part(begin);
      return begin;
    };
  }

  try {
    const whole = alternatives();
    if (at !== source.length) return null;
    const start = whole(add({ kind: 'found' }));
    return { states, start };
  } catch (error) {
    if (error instanceof TooLarge) return null;
    throw error;
  }
}

class TooLarge extends Error {}

/** Matching a single character takes constant time for any class. */
function characterMatcher(atom: string): (character: string) => boolean {
  const regexp = new RegExp(`^${atom}$`, 'iu');
  return (character) => regexp.test(character);
}

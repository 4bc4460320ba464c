/**
 * The compiler from a regular expression to an NFA. The expression must be valid in JavaScript with the flags `iu`,
 * without lookaround or backreferences.
 *
 * Only the structure is parsed here. Matching a single character, such as `[a-z]` or `\p{L}`, is left to JavaScript.
 */

export type Assertion = '^' | '$' | '\\b' | '\\B';

/** `next` is the index of the following state. */
export type State =
  | { readonly kind: 'character'; readonly matches: (character: string) => boolean; next: number }
  /** Continues in both states. */
  | { readonly kind: 'split'; first: number; second: number }
  /** A zero-width assertion about the current position. */
  | { readonly kind: 'assertion'; readonly assertion: Assertion; next: number }
  /** The accepting state. */
  | { readonly kind: 'accept' };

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
const MIRRORED: Readonly<Record<Assertion, Assertion>> = { '^': '$', $: '^', '\\b': '\\b', '\\B': '\\B' };

/** Builds a fragment that leads to the state `next`, and returns its first state. */
type Fragment = (next: number) => number;

/**
 * Returns null if the expression needs too many states or uses unsupported syntax. A backward program reads a match from
 * its end to its start.
 */
export function compileProgram(
  source: string,
  direction: 'forward' | 'backward' = 'forward',
): Program | null {
  const states: State[] = [];
  let offset = 0;

  const add = (state: State): number => {
    if (states.length >= STATES_MAX) throw new UnsupportedExpression();
    return states.push(state) - 1;
  };
  const consume = (token: RegExp): RegExpExecArray | null => {
    token.lastIndex = offset;
    const match = token.exec(source);
    if (match) offset = token.lastIndex;
    return match;
  };

  function parseAlternation(): Fragment {
    const parts = [parseSequence()];
    while (source[offset] === '|') {
      offset += 1;
      parts.push(parseSequence());
    }
    return (next) =>
      parts.map((part) => part(next)).reduceRight((second, first) => add({ kind: 'split', first, second }));
  }

  function parseSequence(): Fragment {
    const parts: Fragment[] = [];
    while (offset < source.length && source[offset] !== '|' && source[offset] !== ')')
      parts.push(parseQuantifier(parseAtom()));
    if (direction === 'backward') parts.reverse();
    return (next) => parts.reduceRight((following, part) => part(following), next);
  }

  function parseAtom(): Fragment {
    if (source[offset] === '(') {
      if (source.startsWith('(?', offset) && !/^\(\?[:<]/.test(source.slice(offset, offset + 3)))
        throw new UnsupportedExpression();
      consume(GROUP);
      const inner = parseAlternation();
      offset += 1; // Skip the `)`.
      return inner;
    }
    const [atom] = consume(ATOM) ?? [];
    if (atom === undefined) throw new UnsupportedExpression();
    if (Object.hasOwn(MIRRORED, atom)) {
      const assertion = direction === 'forward' ? (atom as Assertion) : MIRRORED[atom as Assertion];
      return (next) => add({ kind: 'assertion', assertion, next });
    }
    const matches = characterMatcher(atom);
    return (next) => add({ kind: 'character', matches, next });
  }

  function parseQuantifier(part: Fragment): Fragment {
    const match = consume(QUANTIFIER);
    if (!match) return part;
    const [, sign, min = '0', comma, max = ''] = match;
    if (sign !== undefined) return repeat(part, sign === '+' ? 1 : 0, sign === '?' ? 1 : null);
    if (comma === undefined) return repeat(part, Number(min), Number(min));
    return repeat(part, Number(min), max === '' ? null : Number(max));
  }

  /** A null `max` means unbounded. */
  function repeat(part: Fragment, min: number, max: number | null): Fragment {
    if (Math.max(min, max ?? 0) > STATES_MAX) throw new UnsupportedExpression();
    return (next) => {
      let entry = next;
      if (max === null) {
        const loop = { kind: 'split' as const, first: next, second: next };
        entry = add(loop);
        loop.first = part(entry);
      }
      for (let n = min; n < (max ?? 0); n += 1)
        entry = add({ kind: 'split', first: part(entry), second: next });
      for (let n = 0; n < min; n += 1) entry = part(entry);
      return entry;
    };
  }

  try {
    const root = parseAlternation();
    if (offset !== source.length) return null;
    const start = root(add({ kind: 'accept' }));
    return { states, start };
  } catch (error) {
    if (error instanceof UnsupportedExpression) return null;
    throw error;
  }
}

class UnsupportedExpression extends Error {}

/** Matching a single character takes constant time for any class. */
function characterMatcher(atom: string): (character: string) => boolean {
  const regexp = new RegExp(`^${atom}$`, 'iu');
  return (character) => regexp.test(character);
}

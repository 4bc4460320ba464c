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

type Direction = 'forward' | 'backward';

/**
 * Returns null if the expression needs too many states or uses unsupported syntax. A backward program reads a match from
 * its end to its start.
 */
export function compileProgram(source: string, direction: Direction = 'forward'): Program | null {
  try {
    return new Compiler(source, direction).compile();
  } catch (error) {
    if (error instanceof UnsupportedExpression) return null;
    throw error;
  }
}

/** A recursive descent parser for one expression. */
class Compiler {
  readonly #source: string;
  readonly #direction: Direction;
  readonly #states: State[] = [];
  #offset = 0;

  constructor(source: string, direction: Direction) {
    this.#source = source;
    this.#direction = direction;
  }

  /** Throws UnsupportedExpression. */
  compile(): Program {
    const root = this.#parseAlternation();
    if (this.#offset !== this.#source.length) throw new UnsupportedExpression();
    const start = root(this.#add({ kind: 'accept' }));
    return { states: this.#states, start };
  }

  #parseAlternation(): Fragment {
    const parts = [this.#parseSequence()];
    while (this.#source[this.#offset] === '|') {
      this.#offset += 1;
      parts.push(this.#parseSequence());
    }
    return (next) =>
      parts
        .map((part) => part(next))
        .reduceRight((second, first) => this.#add({ kind: 'split', first, second }));
  }

  #parseSequence(): Fragment {
    const parts: Fragment[] = [];
    while (
      this.#offset < this.#source.length &&
      this.#source[this.#offset] !== '|' &&
      this.#source[this.#offset] !== ')'
    )
      parts.push(this.#parseQuantifier(this.#parseAtom()));
    if (this.#direction === 'backward') parts.reverse();
    return (next) => parts.reduceRight((following, part) => part(following), next);
  }

  #parseAtom(): Fragment {
    if (this.#source[this.#offset] === '(') {
      if (
        this.#source.startsWith('(?', this.#offset) &&
        !/^\(\?[:<]/.test(this.#source.slice(this.#offset, this.#offset + 3))
      )
        throw new UnsupportedExpression();
      this.#consume(GROUP);
      const inner = this.#parseAlternation();
      this.#offset += 1; // Skip the `)`.
      return inner;
    }
    const [atom] = this.#consume(ATOM) ?? [];
    if (atom === undefined) throw new UnsupportedExpression();
    if (Object.hasOwn(MIRRORED, atom)) {
      const assertion = this.#direction === 'forward' ? (atom as Assertion) : MIRRORED[atom as Assertion];
      return (next) => this.#add({ kind: 'assertion', assertion, next });
    }
    const matches = characterMatcher(atom);
    return (next) => this.#add({ kind: 'character', matches, next });
  }

  #parseQuantifier(part: Fragment): Fragment {
    const match = this.#consume(QUANTIFIER);
    if (!match) return part;
    const [, sign, min = '0', comma, max = ''] = match;
    if (sign !== undefined) return this.#repeat(part, sign === '+' ? 1 : 0, sign === '?' ? 1 : null);
    if (comma === undefined) return this.#repeat(part, Number(min), Number(min));
    return this.#repeat(part, Number(min), max === '' ? null : Number(max));
  }

  /** A null `max` means unbounded. */
  #repeat(part: Fragment, min: number, max: number | null): Fragment {
    if (Math.max(min, max ?? 0) > STATES_MAX) throw new UnsupportedExpression();
    return (next) => {
      let entry = next;
      if (max === null) {
        const loop = { kind: 'split' as const, first: next, second: next };
        entry = this.#add(loop);
        loop.first = part(entry);
      }
      for (let n = min; n < (max ?? 0); n += 1)
        entry = this.#add({ kind: 'split', first: part(entry), second: next });
      for (let n = 0; n < min; n += 1) entry = part(entry);
      return entry;
    };
  }

  #add(state: State): number {
    if (this.#states.length >= STATES_MAX) throw new UnsupportedExpression();
    return this.#states.push(state) - 1;
  }

  #consume(token: RegExp): RegExpExecArray | null {
    token.lastIndex = this.#offset;
    const match = token.exec(this.#source);
    if (match) this.#offset = token.lastIndex;
    return match;
  }
}

class UnsupportedExpression extends Error {}

/** Matching a single character takes constant time for any class. */
function characterMatcher(atom: string): (character: string) => boolean {
  const regexp = new RegExp(`^${atom}$`, 'iu');
  return (character) => regexp.test(character);
}

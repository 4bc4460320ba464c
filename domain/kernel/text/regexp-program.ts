/**
 * A regular expression as the states that it can be in, for `linear-regexp.ts`. The expression must be one of JavaScript with the
 * flags `iu`, without look-around and back references.
 *
 * Only its structure is read here. What one character has to be, as `[a-z]` or `\p{L}`, stays the business of JavaScript.
 */

/** `next`: index of the state behind it. */
export type State =
  | { readonly kind: 'character'; readonly fits: (character: string) => boolean; next: number }
  | { readonly kind: 'both'; first: number; second: number }
  | { readonly kind: 'here'; readonly place: '^' | '$' | '\\b' | '\\B'; next: number }
  | { readonly kind: 'found' };

export interface Program {
  readonly states: readonly State[];
  readonly start: number;
}

const STATES_MAX = 10_000; // `.{1,5000}` has as many; more is a slip, and costs time for each character.
const QUANTIFIER = /(?:([*+?])|\{(\d+)(?:(,)(\d*))?\})\??/uy;
const GROUP = /\((?:\?:|\?<[^>=!][^>]*>)?/uy;
/** An escape, a class, or any other character. */
const ATOM =
  /\\(?:[pP]\{[^}]*\}|u\{[^}]*\}|u[\da-f]{4}(?:\\u[\da-f]{4})?|x[\da-f]{2}|c[a-z]|.)|\[(?:\\.|[^\]\\])*\]|[^\\[]/iuy;
const PLACES: ReadonlySet<string> = new Set(['^', '$', '\\b', '\\B']);

/** Builds the part that leads to the state `next`, and gives where it begins. */
type Part = (next: number) => number;

/** Null: it would have too many states, or has something that is not known here. */
export function programOf(source: string): Program | null {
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

  function alternatives(): Part {
    const parts = [sequence()];
    while (source[at] === '|') {
      at += 1;
      parts.push(sequence());
    }
    return (next) =>
      parts.map((part) => part(next)).reduceRight((second, first) => add({ kind: 'both', first, second }));
  }

  function sequence(): Part {
    const parts: Part[] = [];
    while (at < source.length && source[at] !== '|' && source[at] !== ')') parts.push(repeated(one()));
    return (next) => parts.reduceRight((behind, part) => part(behind), next);
  }

  function one(): Part {
    if (source[at] === '(') {
      if (source.startsWith('(?', at) && !/^\(\?[:<]/.test(source.slice(at, at + 3))) throw new TooLarge();
      take(GROUP);
      const inner = alternatives();
      at += 1; // Its `)`.
      return inner;
    }
    const [atom] = take(ATOM) ?? [];
    if (atom === undefined) throw new TooLarge();
    if (PLACES.has(atom)) return (next) => add({ kind: 'here', place: atom as '^', next });
    const fits = fitting(atom);
    return (next) => add({ kind: 'character', fits, next });
  }

  function repeated(part: Part): Part {
    const match = take(QUANTIFIER);
    if (!match) return part;
    const [, sign, least = '0', comma, most = ''] = match;
    if (sign !== undefined) return times(part, sign === '+' ? 1 : 0, sign === '?' ? 1 : null);
    return times(
      part,
      Number(least),
      comma === undefined ? Number(least) : most === '' ? null : Number(most),
    );
  }

  /** `most` null: without end. */
  function times(part: Part, least: number, most: number | null): Part {
    if (Math.max(least, most ?? 0) > STATES_MAX) throw new TooLarge();
    return (next) => {
      let begin = next;
      if (most === null) {
        const again = { kind: 'both' as const, first: next, second: next };
        begin = add(again);
        again.first = part(begin);
      }
      for (let n = least; n < (most ?? 0); n += 1)
        begin = add({ kind: 'both', first: part(begin), second: next });
      for (let n = 0; n < least; n += 1) begin = part(begin);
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

/** One character costs the same whatever the class is. */
function fitting(atom: string): (character: string) => boolean {
  const regexp = new RegExp(`^${atom}$`, 'iu');
  return (character) => regexp.test(character);
}

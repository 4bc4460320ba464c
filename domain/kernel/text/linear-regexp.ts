/**
 * Regular expressions whose time grows with the text and no faster, whatever the expression is: `a*a*a*b` keeps the engine of
 * JavaScript busy for minutes on some lines of text.
 *
 * All states that the expression can be in are followed at once, and each set of them is remembered with the characters that led
 * to the next one. Tells whether there is a match, not where.
 */
import { type Program, programOf } from './regexp-program.ts';

/** What stands beside a place, for `^`, `$` and `\b`. */
type Side = 'end' | 'word' | 'other';

interface StateSet {
  readonly states: readonly number[];
  readonly before: Side;
  readonly after: Map<string, StateSet | 'found'>;
}

const SETS_MAX = 2000; // Then all are forgotten: memory stays small, and time linear.
const CHARACTERS_MAX = 1000; // Remembered for each set; most texts have fewer than a hundred.
const WORD = /\w/iu;

const sideOf = (character: string): Side => (WORD.test(character) ? 'word' : 'other');

/** Null: an expression that is too large. It must compile in JavaScript with the flags `iu`. */
export function linearRegExp(source: string): ((text: string) => boolean) | null {
  const program = programOf(source);
  if (program === null) return null;
  if (!isFlexible(source)) {
    const regexp = new RegExp(source, 'iu');
    return (text) => regexp.test(text);
  }
  const known = new Map<string, StateSet>();
  const setOf = (states: readonly number[], before: Side): StateSet => {
    const key = `${before} ${states.join()}`;
    const found = known.get(key);
    if (found) return found;
    if (known.size >= SETS_MAX) known.clear();
    const made: StateSet = { states, before, after: new Map() };
    known.set(key, made);
    return made;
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

/** Without repetition and choice JavaScript has one way to match at each place, and is faster. */
const isFlexible = (source: string): boolean => /[*+?{|]/.test(source);

type CharacterState = Extract<Program['states'][number], { kind: 'character' }>;

/** What can be reached without a character. A match may begin at each place. */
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
    else if (isHere(state.place, before, after)) open.push(state.next);
  }
  return characters;
}

function isHere(place: '^' | '$' | '\\b' | '\\B', before: Side, after: Side): boolean {
  if (place === '^') return before === 'end';
  if (place === '$') return after === 'end';
  return ((before === 'word') !== (after === 'word')) === (place === '\\b');
}

/**
 * Regular expression matching in linear time. JavaScript's backtracking matcher can take minutes for `a*a*a*b` on a few
 * lines of text. This reports whether there is a match, not where.
 */
import { advance, createAutomaton, END } from './regexp-automaton.ts';
import { compileProgram } from './regexp-program.ts';

/** Returns null if the expression is too large. It must be valid in JavaScript with the flags `iu`. */
export function linearRegExp(source: string): ((text: string) => boolean) | null {
  const program = compileProgram(source);
  if (program === null) return null;
  if (!canBacktrack(source)) {
    const regexp = new RegExp(source, 'iu');
    return (text) => regexp.test(text);
  }
  const automaton = createAutomaton(program);
  return (text) => {
    let set = automaton.start(END);
    for (const character of text) {
      set = advance(automaton, set, character.codePointAt(0)!);
      if (set.hasMatch) return true;
    }
    return advance(automaton, set, END).hasMatch;
  };
}

/** Without quantifiers or alternation the native matcher cannot backtrack, and is faster. */
const canBacktrack = (source: string): boolean => /[*+?{|]/.test(source);

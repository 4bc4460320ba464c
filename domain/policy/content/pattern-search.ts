/**
 * Finds the matches of a regular expression in linear time. One automaton reads the text until a match ends. A second reads
 * backwards to where that match begins, and a third extends it as far as possible. Those two read at most `CONTEXT_CHARS`
 * characters beyond that end: a longer match is found, but only a part of it is reported.
 */
import { type Automaton, advance, createAutomaton, END } from '#domain/kernel/text/regexp-automaton.ts';
import { compileProgram } from '#domain/kernel/text/regexp-program.ts';
import { CONTEXT_CHARS, type Search } from './text-windows.ts';
import { TransitionTable } from './transition-table.ts';

/** The pattern, between slashes, must have passed `contentQueryProblems`. */
export function compilePatternSearch(
  pattern: string,
): (onFound: (value: string, end: number) => void) => Search {
  const source = pattern.slice(1, -1).normalize('NFC');
  const forward = compileProgram(source);
  const backward = compileProgram(source, 'backward');
  if (forward === null || backward === null) throw new Error(`${pattern}: not a supported pattern`);
  const finder = createAutomaton(forward, { isMultiline: true });
  const toStart = createAutomaton(backward, { isMultiline: true, isAnchored: true });
  const toEnd = createAutomaton(forward, { isMultiline: true, isAnchored: true });
  const table = new TransitionTable();
  return (onFound) => {
    const cursor = { stateSet: finder.start(END) };
    let position = 1;
    let previousEnd = 1;
    return ({ text, codes, from, to, offset }) => {
      if (from + offset > position) {
        // The caller has skipped some text.
        position = from + offset;
        previousEnd = position;
        cursor.stateSet = finder.start(codeBefore(text, from));
      }
      let { stateSet } = cursor;
      let index = position - offset;
      while (index < to) {
        cursor.stateSet = stateSet;
        index = table.skim(cursor, codes, index, to);
        stateSet = cursor.stateSet;
        if (index >= to) break;
        const code = text.codePointAt(index)!;
        stateSet = advance(finder, stateSet, code);
        table.add(cursor.stateSet, code, stateSet);
        if (stateSet.hasMatch) {
          const start = matchStart(
            toStart,
            text,
            index,
            Math.max(previousEnd - offset, index - CONTEXT_CHARS + 2),
          );
          const end = matchEnd(toEnd, text, start, index);
          if (end > start) {
            onFound(text.slice(start, end).toLowerCase(), end + offset);
            previousEnd = end + offset;
            stateSet = finder.start(codeBefore(text, end));
            index = end;
            continue;
          }
        }
        index += codeUnitCount(code);
      }
      cursor.stateSet = stateSet;
      position = index + offset;
    };
  };
}

const codeUnitCount = (code: number): number => (code > 0xffff ? 2 : 1);

function codeBefore(text: string, index: number): number {
  const pair = text.codePointAt(index - 2) ?? 0;
  return pair > 0xffff ? pair : (text.codePointAt(index - 1) ?? END);
}

function matchStart(automaton: Automaton, text: string, end: number, floor: number): number {
  let start = floor;
  let stateSet = automaton.start(text.codePointAt(end)!);
  for (let index = end; index >= floor && stateSet.states.length > 0;) {
    const code = codeBefore(text, index);
    stateSet = advance(automaton, stateSet, code);
    if (stateSet.hasMatch) start = index;
    index -= codeUnitCount(code);
  }
  return start;
}

function matchEnd(automaton: Automaton, text: string, start: number, firstEnd: number): number {
  const limit = Math.min(text.length, firstEnd + CONTEXT_CHARS);
  let end = firstEnd;
  let stateSet = automaton.start(codeBefore(text, start));
  for (let index = start; index < limit && stateSet.states.length > 0;) {
    const code = text.codePointAt(index)!;
    stateSet = advance(automaton, stateSet, code);
    if (stateSet.hasMatch && index > end) end = index;
    index += codeUnitCount(code);
  }
  return end;
}

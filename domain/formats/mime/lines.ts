/** The lines of a body, read as a stream. One character per byte. */
import { latin1Text } from './text.ts';

const LINE_CHARACTERS_MAX = 65_536;

/** Runs of whole lines, without the last LF. A very long line is returned in several pieces, which bounds memory. */
export function* lineRunsOf(pieces: Iterable<Uint8Array>): Generator<string, void> {
  let rest = '';
  for (const piece of pieces) {
    for (let at = 0; at < piece.length; at += LINE_CHARACTERS_MAX) {
      const text = latin1Text(piece.subarray(at, at + LINE_CHARACTERS_MAX));
      const end = text.lastIndexOf('\n');
      if (end !== -1) yield rest + text.slice(0, end);
      rest = end === -1 ? rest + text : text.slice(end + 1);
      if (rest.length < LINE_CHARACTERS_MAX) continue;
      yield rest;
      rest = '';
    }
  }
  if (rest !== '') yield rest;
}

export const linesIn = (run: string): string[] =>
  run.split('\n').map((line) => (line.endsWith('\r') ? line.slice(0, -1) : line));

/** Without line endings. */
export function* linesOf(pieces: Iterable<Uint8Array>): Generator<string, void> {
  for (const run of lineRunsOf(pieces)) yield* linesIn(run);
}

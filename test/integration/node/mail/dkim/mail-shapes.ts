/** Generates oddly shaped messages from a seed: folded and repeated fields, stray white space, and arbitrary chunk boundaries. */

/** A small, portable generator (mulberry32). */
function randomFrom(seed: number): (below: number) => number {
  let state = seed;
  return (below) => {
    state = (state + 0x6d2b79f5) | 0;
    let t = Math.imul(state ^ (state >>> 15), 1 | state);
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t;
    return ((t ^ (t >>> 14)) >>> 0) % below;
  };
}

const NAMES = [
  'Subject',
  'TO',
  'cc',
  'Received',
  'X-Odd',
  'Comments',
  'List-Id',
  'References',
  'MIME-Version',
  'Sender',
];
const WORDS = [
  'a',
  'B  b',
  '\t',
  ' ',
  '  \t ',
  '\r\n ',
  '\r\n\t ',
  'c;d=e',
  ':',
  '=?utf-8?q?x?=',
  '"q, q"',
  '<x@y.example>',
];
const LINES = ['', ' ', '\t', 'text', 'text  ', ' text\t text ', '.', '-- ', 'From x', '='.repeat(70)];

export function mailPartsIn(seed: number, domain: string): { pieces: Uint8Array[]; text: string } {
  const below = randomFrom(seed);
  const pick = (from: readonly string[]): string => from[below(from.length)] ?? '';
  const repeatRandomly = (count: number, make: () => string): string =>
    Array.from({ length: below(count) }, make).join('');
  const field = (): string =>
    `${pick(NAMES)}${pick(['', '', ' '])}:${repeatRandomly(6, () => pick(WORDS))}x${pick(['', ' ', '\t'])}\r\n`;
  const from = `${pick(['From', 'from', 'FROM '])}: ${pick(['', 'A ', '"x, y"\r\n '])}<a@${domain}>\r\n`;
  const body = repeatRandomly(12, () => `${pick(LINES)}\r\n`) + pick(['', 'end', ' ']);
  const text = `${repeatRandomly(8, field)}${from}${repeatRandomly(8, field)}\r\n${body}`;
  const bytes = Buffer.from(text);
  const pieces: Uint8Array[] = [];
  for (let at = 0; at < bytes.length;) {
    const end = at + 1 + below(40);
    pieces.push(bytes.subarray(at, end));
    at = end;
  }
  return { pieces, text };
}

/**
 * Describes new content as pieces of the old (redaction.ts).
 *
 * A redaction event is permanent, so it must not repeat anything from the event that it changes: every word that occurs
 * in the old content is copied by its range. Words are matched whole, so the ranges do not spell out what was removed.
 */
import type { Piece } from './redaction.ts';

const TOKENS = /[A-Za-z0-9\x80-\xff]+|[\s\S]/g; // On bytes, so that a word never ends within a UTF-8 sequence.
const WORD = /^[A-Za-z0-9\x80-\xff]/;
const CANDIDATES_MAX = 16; // Occurrences of a token that are compared, which keeps the search linear.
const PUNCTUATION_RANGE_MIN = 8; // A shorter range would be larger than its text.

export function diffToPieces(before: Uint8Array, after: Uint8Array): Piece[] {
  const source = new Source(tokenize(before));
  const target = tokenize(after);
  const pieces: Piece[] = [];
  let text = '';
  const flushText = (): void => {
    if (text !== '') pieces.push(Buffer.from(text, 'latin1').toString('utf8'));
    text = '';
  };
  for (let targetIndex = 0, sourceIndex = 0; targetIndex < target.length;) {
    const { start, count } = source.longestMatch(target, targetIndex, sourceIndex);
    const range = source.range(start, count);
    if (count > 0 && (WORD.test(target[targetIndex]!) || range[1] >= PUNCTUATION_RANGE_MIN)) {
      flushText();
      pieces.push(range);
      targetIndex += count;
      sourceIndex = start + count;
    } else text += target[targetIndex++];
  }
  flushText();
  return pieces;
}

function tokenize(bytes: Uint8Array): string[] {
  return Buffer.from(bytes).toString('latin1').match(TOKENS) ?? [];
}

class Source {
  readonly #tokens: readonly string[];
  readonly #offsets = [0];
  readonly #occurrences = new Map<string, number[]>();

  constructor(tokens: readonly string[]) {
    this.#tokens = tokens;
    for (const [index, token] of tokens.entries()) {
      this.#offsets.push(this.#offsets[index]! + token.length);
      const occurrences = this.#occurrences.get(token);
      if (occurrences) occurrences.push(index);
      else this.#occurrences.set(token, [index]);
    }
  }

  range(start: number, count: number): [offset: number, length: number] {
    return [this.#offsets[start]!, this.#offsets[start + count]! - this.#offsets[start]!];
  }

  /** Tries the occurrences of `target[targetIndex]` from the token `from` on, and then from the beginning. */
  longestMatch(
    target: readonly string[],
    targetIndex: number,
    from: number,
  ): { start: number; count: number } {
    const occurrences = this.#occurrences.get(target[targetIndex]!) ?? [];
    const first = lowerBound(occurrences, from);
    let best = { start: 0, count: 0 };
    for (let n = 0; n < Math.min(occurrences.length, CANDIDATES_MAX); n++) {
      const start = occurrences[(first + n) % occurrences.length]!;
      let count = 1;
      while (
        targetIndex + count < target.length &&
        target[targetIndex + count] === this.#tokens[start + count]
      )
        count += 1;
      if (count > best.count) best = { start, count };
    }
    return best;
  }
}

function lowerBound(sorted: readonly number[], value: number): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (sorted[middle]! < value) low = middle + 1;
    else high = middle;
  }
  return low;
}

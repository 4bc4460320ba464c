/** Compares two texts line by line. */
import { diffArrays } from 'diff';

export interface DiffLine {
  readonly kind: 'same' | 'added' | 'removed';
  readonly text: string;
}

/** Bounds the running time. With more edits than this, everything between the common ends is reported as replaced. */
const EDITS_MAX = 4000;

const linesOf = (text: string): string[] => (text === '' ? [] : text.trimEnd().split('\n'));

/** Every line of both texts, in order. */
export function diffLines(before: string, after: string): DiffLine[] {
  const a = linesOf(before);
  const b = linesOf(after);
  // Trim the common prefix and suffix first, so that one large inserted block is reported exactly even beyond
  // EDITS_MAX.
  const shorter = Math.min(a.length, b.length);
  let head = 0;
  while (head < shorter && a[head] === b[head]) head += 1;
  let tail = 0;
  while (head + tail < shorter && a.at(-1 - tail) === b.at(-1 - tail)) tail += 1;
  const removed = a.slice(head, a.length - tail);
  const added = b.slice(head, b.length - tail);
  const changes = diffArrays(removed, added, { maxEditLength: EDITS_MAX });
  const middle = changes?.flatMap((change) =>
    mark(change.added ? 'added' : change.removed ? 'removed' : 'same', change.value),
  ) ?? [...mark('removed', removed), ...mark('added', added)];
  return [...mark('same', a.slice(0, head)), ...middle, ...mark('same', a.slice(a.length - tail))];
}

const mark = (kind: DiffLine['kind'], lines: string[]): DiffLine[] => lines.map((text) => ({ kind, text }));

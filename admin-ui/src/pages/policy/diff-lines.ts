/** Compares two texts line by line, in bounded time. */

import { diffArrays } from 'diff';

export interface DiffLine {
  readonly kind: 'same' | 'added' | 'removed';
  readonly text: string;
}

/** Bounds the running time. With more edits than this, everything between the common prefix and suffix is reported as replaced. */
const EDITS_MAX = 4000;
/** Extra edits allowed for lines that are only added or only removed, such as the word lists of ready-made rules. */
const GROWTH_MAX = 8000;

const splitLines = (text: string): string[] => (text === '' ? [] : text.trimEnd().split('\n'));

/** Every line of both texts, in order. */
export function diffLines(before: string, after: string): DiffLine[] {
  const a = splitLines(before);
  const b = splitLines(after);
  // Trim the common prefix and suffix first, so that one large inserted block is reported exactly even beyond
  // EDITS_MAX.
  const shorter = Math.min(a.length, b.length);
  let head = 0;
  while (head < shorter && a[head] === b[head]) head += 1;
  let tail = 0;
  while (head + tail < shorter && a.at(-1 - tail) === b.at(-1 - tail)) tail += 1;
  const removed = a.slice(head, a.length - tail);
  const added = b.slice(head, b.length - tail);
  const growth = Math.min(GROWTH_MAX, Math.abs(added.length - removed.length));
  const changes = diffArrays(removed, added, { maxEditLength: EDITS_MAX + growth });
  const middle = changes?.flatMap((change) => {
    if (change.added) return toDiffLines('added', change.value);
    return toDiffLines(change.removed ? 'removed' : 'same', change.value);
  }) ?? [...toDiffLines('removed', removed), ...toDiffLines('added', added)];
  return [
    ...toDiffLines('same', a.slice(0, head)),
    ...middle,
    ...toDiffLines('same', a.slice(a.length - tail)),
  ];
}

const toDiffLines = (kind: DiffLine['kind'], lines: string[]): DiffLine[] =>
  lines.map((text) => ({ kind, text }));

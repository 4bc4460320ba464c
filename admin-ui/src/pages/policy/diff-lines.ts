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
  const oldLines = splitLines(before);
  const newLines = splitLines(after);
  // Trim the common prefix and suffix first, so that one large inserted block is reported exactly even beyond
  // EDITS_MAX.
  const { head, tail } = countCommonEnds(oldLines, newLines);
  return [
    ...toDiffLines('same', oldLines.slice(0, head)),
    ...diffMiddle(oldLines.slice(head, oldLines.length - tail), newLines.slice(head, newLines.length - tail)),
    ...toDiffLines('same', oldLines.slice(oldLines.length - tail)),
  ];
}

/** The number of equal lines at the start and at the end. The two never overlap. */
function countCommonEnds(a: readonly string[], b: readonly string[]): { head: number; tail: number } {
  const shorter = Math.min(a.length, b.length);
  let head = 0;
  while (head < shorter && a[head] === b[head]) head += 1;
  let tail = 0;
  while (head + tail < shorter && a.at(-1 - tail) === b.at(-1 - tail)) tail += 1;
  return { head, tail };
}

function diffMiddle(oldLines: string[], newLines: string[]): DiffLine[] {
  const growth = Math.min(GROWTH_MAX, Math.abs(newLines.length - oldLines.length));
  const changes = diffArrays(oldLines, newLines, { maxEditLength: EDITS_MAX + growth });
  if (!changes) return [...toDiffLines('removed', oldLines), ...toDiffLines('added', newLines)];
  return changes.flatMap((change) => {
    if (change.added) return toDiffLines('added', change.value);
    return toDiffLines(change.removed ? 'removed' : 'same', change.value);
  });
}

const toDiffLines = (kind: DiffLine['kind'], lines: string[]): DiffLine[] =>
  lines.map((text) => ({ kind, text }));

/** The lines that differ between two texts. */
import { diffArrays } from 'diff';

export interface ChangedLine {
  readonly kind: 'removed' | 'added';
  readonly text: string;
}

/** Bounds the running time. With more edits than this, everything between the common ends is reported as replaced. */
const EDITS_MAX = 4000;

const splitLines = (text: string): string[] => (text === '' ? [] : text.trimEnd().split('\n'));

/** Returns the changed lines in document order. */
export function diffTextLines(before: string, after: string): ChangedLine[] {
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
  const changes = diffArrays(removed, added, { maxEditLength: EDITS_MAX });
  if (!changes) return [...toChangedLines('removed', removed), ...toChangedLines('added', added)];
  return changes
    .filter((change) => change.added || change.removed)
    .flatMap((change) => toChangedLines(change.added ? 'added' : 'removed', change.value));
}

const toChangedLines = (kind: ChangedLine['kind'], lines: string[]): ChangedLine[] =>
  lines.map((text) => ({ kind, text }));

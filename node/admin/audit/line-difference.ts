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
  const beforeLines = splitLines(before);
  const afterLines = splitLines(after);
  // Trim the common prefix and suffix first, so that one large inserted block is reported exactly even beyond
  // EDITS_MAX.
  const minLength = Math.min(beforeLines.length, afterLines.length);
  let prefixLength = 0;
  while (prefixLength < minLength && beforeLines[prefixLength] === afterLines[prefixLength])
    prefixLength += 1;
  let suffixLength = 0;
  while (
    prefixLength + suffixLength < minLength &&
    beforeLines.at(-1 - suffixLength) === afterLines.at(-1 - suffixLength)
  )
    suffixLength += 1;
  const removed = beforeLines.slice(prefixLength, beforeLines.length - suffixLength);
  const added = afterLines.slice(prefixLength, afterLines.length - suffixLength);
  const changes = diffArrays(removed, added, { maxEditLength: EDITS_MAX });
  if (!changes) return [...toChangedLines('removed', removed), ...toChangedLines('added', added)];
  return changes
    .filter((change) => change.added || change.removed)
    .flatMap((change) => toChangedLines(change.added ? 'added' : 'removed', change.value));
}

const toChangedLines = (kind: ChangedLine['kind'], lines: string[]): ChangedLine[] =>
  lines.map((text) => ({ kind, text }));

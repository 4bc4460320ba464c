/** What the reader of signs notes in a text, and a way to look it up by position. */
import type { PersonSign } from '../content-query.ts';

/**
 * Besides the signs of one person: `group` is a sign of a text about people in general, and `condition` ("if you") a weaker
 * one. `stop` ends a sentence, and `break` a section, such as the text above a signature or a quoted message. `signature`
 * spans a line of a signature block.
 */
export type MarkKind = PersonSign | 'group' | 'condition' | 'stop' | 'break' | 'signature';

/** The positions are in the whole text. */
export interface Mark {
  readonly kind: MarkKind;
  readonly start: number;
  readonly end: number;
}

/** The index of the first mark that starts after `position`. The marks are in order. */
export function indexAfter(marks: readonly Pick<Mark, 'start'>[], position: number): number {
  let low = 0;
  for (let high = marks.length; low < high;) {
    const middle = (low + high) >>> 1;
    if (marks[middle]!.start <= position) low = middle + 1;
    else high = middle;
  }
  return low;
}

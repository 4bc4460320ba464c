/**
 * Whether a rule book has a rule for every mail of a direction. A mail that none fits goes back to its sender, and a book
 * without a part for incoming mail returns all of it. Pure.
 */

import type { Direction } from './facts.ts';
import { partialMatch } from './partial-match.ts';
import type { Rule } from './rule.ts';

/** Of mail that rules are asked about. */
export const DIRECTIONS = ['outgoing', 'incoming', 'internal'] as const satisfies readonly Direction[];

export interface CoverageGap {
  readonly direction: (typeof DIRECTIONS)[number];
  /** `none`: no rule can hold; `some`: none holds for every such mail, whatever else is in it. */
  readonly covered: 'none' | 'some';
}

export function coverageGaps({ rules }: { readonly rules: readonly Rule[] }): CoverageGap[] {
  return DIRECTIONS.flatMap((direction) => {
    const answers = rules.map(({ when }) => partialMatch(when, { direction }));
    if (answers.includes('always')) return [];
    return [{ direction, covered: answers.includes('perhaps') ? 'some' : 'none' }];
  });
}

/** For the command line. */
export function describeGap({ direction, covered }: CoverageGap): string {
  return covered === 'none'
    ? `There is no rule for ${direction} mail. All of it will be bounced.`
    : `The rules do not cover all ${direction} mail. Messages that match no rule will be bounced.`;
}

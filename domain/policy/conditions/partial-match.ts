/** Evaluates a condition when only some facts about a message are known. Pure. */

import type { Matcher } from '#domain/formats/patterns/pattern.ts';
import type { Direction } from '../facts.ts';
import type { Condition } from './condition.ts';
import type { PartialMatch } from './condition-kind.ts';
import { compileOperand, type NamedLists } from './named-lists.ts';

/** An absent fact may have any value. */
export interface KnownFacts {
  readonly direction?: Direction;
  readonly recipient?: { readonly address: string; readonly lists: NamedLists };
  /** The complete set of commands in the subject. */
  readonly commands?: ReadonlySet<string>;
}

const toDefiniteMatch = (isMatch: boolean): PartialMatch => (isMatch ? 'always' : 'never');
export const NEGATED_MATCH: Readonly<Record<PartialMatch, PartialMatch>> = {
  always: 'never',
  perhaps: 'perhaps',
  never: 'always',
};

/** Cached, because a condition is evaluated for every address that its rule set forwards to. */
const matcherCache = new WeakMap<NamedLists, Map<Condition, Matcher>>();

export function partialMatch(condition: Condition, known: KnownFacts): PartialMatch {
  if ('always' in condition) return 'always';
  if ('not' in condition) return NEGATED_MATCH[partialMatch(condition.not, known)];
  if ('all' in condition) {
    const results = condition.all.map((member) => partialMatch(member, known));
    if (results.includes('never')) return 'never';
    return results.includes('perhaps') ? 'perhaps' : 'always';
  }
  if ('any' in condition) {
    const results = condition.any.map((member) => partialMatch(member, known));
    if (results.includes('always')) return 'always';
    return results.includes('perhaps') ? 'perhaps' : 'never';
  }
  if ('direction' in condition && known.direction)
    return toDefiniteMatch(condition.direction === known.direction);
  if ('command' in condition && known.commands) return toDefiniteMatch(known.commands.has(condition.command));
  if ('recipient' in condition && known.recipient) {
    const { address, lists } = known.recipient;
    const cache = matcherCache.get(lists) ?? new Map<Condition, Matcher>();
    const matches = cache.get(condition) ?? compileOperand(condition.recipient, 'address', lists);
    matcherCache.set(lists, cache.set(condition, matches));
    return toDefiniteMatch(matches(address));
  }
  return 'perhaps';
}

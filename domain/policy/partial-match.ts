/** Evaluates a condition when only some facts about a message are known. Pure. */

import type { Matcher } from '#domain/formats/patterns/pattern.ts';
import type { Condition } from './condition.ts';
import type { PartialMatch } from './condition-kind.ts';
import type { Direction } from './facts.ts';
import { compileOperand, type NamedLists } from './named-lists.ts';

/** An absent fact may have any value. */
export interface KnownFacts {
  readonly direction?: Direction;
  readonly recipient?: { readonly address: string; readonly lists: NamedLists };
  /** The complete set of commands in the subject. */
  readonly commands?: ReadonlySet<string>;
}

const definite = (holds: boolean): PartialMatch => (holds ? 'always' : 'never');
export const OPPOSITE: Readonly<Record<PartialMatch, PartialMatch>> = {
  always: 'never',
  perhaps: 'perhaps',
  never: 'always',
};

/** Cached, because a condition is evaluated for every address that its rule set forwards to. */
const matchers = new WeakMap<NamedLists, Map<Condition, Matcher>>();

export function partialMatch(c: Condition, known: KnownFacts): PartialMatch {
  if ('always' in c) return 'always';
  if ('not' in c) return OPPOSITE[partialMatch(c.not, known)];
  if ('all' in c) {
    const results = c.all.map((member) => partialMatch(member, known));
    if (results.includes('never')) return 'never';
    return results.includes('perhaps') ? 'perhaps' : 'always';
  }
  if ('any' in c) {
    const results = c.any.map((member) => partialMatch(member, known));
    if (results.includes('always')) return 'always';
    return results.includes('perhaps') ? 'perhaps' : 'never';
  }
  if ('direction' in c && known.direction) return definite(c.direction === known.direction);
  if ('command' in c && known.commands) return definite(known.commands.has(c.command));
  if ('recipient' in c && known.recipient) {
    const { address, lists } = known.recipient;
    const cache = matchers.get(lists) ?? new Map<Condition, Matcher>();
    const matches = cache.get(c) ?? compileOperand(c.recipient, 'address', lists);
    matchers.set(lists, cache.set(c, matches));
    return definite(matches(address));
  }
  return 'perhaps';
}

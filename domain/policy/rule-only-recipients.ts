/**
 * The recipients that live by the rules alone: mail for them goes elsewhere, or is held, returned or deleted, so that the
 * mail server behind the gateway need not know them.
 *
 * Found by the form of a rule, not by a decision: too many are named rather than too few.
 */

import { compilePatterns, type Matcher } from '#domain/formats/patterns/pattern.ts';
import { isMoved } from './actions.ts';
import type { Condition } from './condition.ts';
import { expandPatterns, namedLists } from './named-lists.ts';
import type { Rule } from './rule.ts';
import type { RuleSet } from './rule-set.ts';

/** Patterns of addresses, for `compilePatterns`. */
export function ruleOnlyRecipients(book: RuleSet): string[] {
  const lists = namedLists(book.lists);
  const patterns = book.rules.filter(isElsewhere).flatMap(({ when }) => {
    const found = recipientsOf(when);
    return found === 'everybody' ? ['*'] : found === 'unsaid' ? [] : expandPatterns(found, lists);
  });
  return [...new Set(patterns)].sort();
}

export function ruleOnlyRecipientMatcher(patterns: readonly string[]): Matcher {
  return patterns.length === 0 ? () => false : compilePatterns(patterns, 'address');
}

/** No copy of the mail goes to the recipient himself. */
function isElsewhere({ passes }: Rule): boolean {
  return passes.every(
    (pass) =>
      pass.deliverTo !== undefined ||
      isMoved(pass) ||
      pass.actions.some((a) => ['hold', 'delete', 'backToSender'].includes(a.do)),
  );
}

/** `unsaid`: the rule is about something else than recipients. */
type Recipients = readonly string[] | 'everybody' | 'unsaid';

function recipientsOf(condition: Condition): Recipients {
  if ('recipient' in condition) return [condition.recipient].flat();
  if ('always' in condition) return 'everybody';
  if ('direction' in condition) return condition.direction === 'incoming' ? 'everybody' : [];
  if ('all' in condition) {
    const parts = condition.all.map(recipientsOf);
    const named = parts.find((part) => Array.isArray(part));
    return named ?? (parts.includes('unsaid') ? 'unsaid' : 'everybody');
  }
  if ('any' in condition) {
    const parts = condition.any.map(recipientsOf);
    if (parts.includes('everybody')) return 'everybody';
    const named = parts.flatMap((part) => (typeof part === 'string' ? [] : part));
    return named.length > 0 ? named : 'unsaid';
  }
  return 'unsaid';
}

/**
 * Finds recipients that exist only in the rules. Their mail is redirected, quarantined, bounced or deleted, so the mail
 * server behind the gateway does not need to know them.
 *
 * The analysis is static and errs on the side of including too many.
 */

import { compilePatterns, type Matcher } from '#domain/formats/patterns/pattern.ts';
import { isRedirected } from '../actions.ts';
import type { Condition } from '../conditions/condition.ts';
import { compileNamedLists, expandPatterns } from '../conditions/named-lists.ts';
import { isEnforced, type Rule } from '../rules/rule.ts';
import type { RuleSet } from '../rules/rule-set.ts';

/** Returns address patterns for `compilePatterns`. */
export function ruleOnlyRecipients(ruleSet: RuleSet): string[] {
  const lists = compileNamedLists(ruleSet.lists);
  const patterns = ruleSet.rules
    .filter((rule) => isEnforced(rule) && bypassesRecipient(rule))
    .flatMap(({ when }) => {
      const found = matchedRecipients(when);
      if (found === 'all') return ['*'];
      return found === 'unspecified' ? [] : expandPatterns(found, lists);
    });
  return [...new Set(patterns)].sort();
}

export function ruleOnlyRecipientMatcher(patterns: readonly string[]): Matcher {
  return patterns.length === 0 ? () => false : compilePatterns(patterns, 'address');
}

/** Whether no copy is delivered to the original recipient. */
function bypassesRecipient({ passes }: Rule): boolean {
  return passes.every(
    (pass) =>
      pass.deliverTo !== undefined ||
      isRedirected(pass) ||
      pass.actions.some((action) => ['hold', 'delete', 'backToSender'].includes(action.do)),
  );
}

/** `unspecified`: the condition tests something other than recipients. */
type Recipients = readonly string[] | 'all' | 'unspecified';

function matchedRecipients(condition: Condition): Recipients {
  if ('recipient' in condition) return [condition.recipient].flat();
  if ('always' in condition) return 'all';
  if ('direction' in condition) return condition.direction === 'incoming' ? 'all' : [];
  if ('all' in condition) {
    const parts = condition.all.map(matchedRecipients);
    const named = parts.find((part) => Array.isArray(part));
    return named ?? (parts.includes('unspecified') ? 'unspecified' : 'all');
  }
  if ('any' in condition) {
    const parts = condition.any.map(matchedRecipients);
    if (parts.includes('all')) return 'all';
    const named = parts.flatMap((part) => (typeof part === 'string' ? [] : part));
    return named.length > 0 ? named : 'unspecified';
  }
  return 'unspecified';
}

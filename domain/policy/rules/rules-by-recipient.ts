/**
 * Indexes rules by recipient, so that a lookup skips the rules that name only other addresses. A rule set may have
 * thousands of them. Pure.
 */
import { parseAddressPatterns } from '#domain/formats/patterns/address-pattern.ts';
import { isWholeAddress } from '#domain/formats/patterns/pattern.ts';
import type { Condition } from '../conditions/condition.ts';
import { type NamedLists, splitPatterns } from '../conditions/named-lists.ts';
import type { Rule } from './rule.ts';

/** The lookup takes a lower-case address and returns rule indexes in order. Some of those rules may still not match. */
export function indexRulesByRecipient(
  rules: readonly Rule[],
  lists: NamedLists,
): (address: string) => number[] {
  const unrestricted: number[] = [];
  const byAddress = new Map<string, number[]>();
  for (const [index, { when }] of rules.entries()) {
    const addresses = exactRecipients(when, lists);
    if (addresses === null) unrestricted.push(index);
    for (const address of addresses ?? []) byAddress.set(address, [...(byAddress.get(address) ?? []), index]);
  }
  return (address) => [...unrestricted, ...(byAddress.get(address) ?? [])].sort((a, b) => a - b);
}

/** The only addresses that the condition can match, or null if it is not limited to specific addresses. */
function exactRecipients(condition: Condition, lists: NamedLists): string[] | null {
  if ('all' in condition)
    return (
      condition.all.map((member) => exactRecipients(member, lists)).find((addresses) => addresses !== null) ??
      null
    );
  if (!('recipient' in condition)) return null;
  const { names, inline } = splitPatterns(condition.recipient, 'address', lists);
  const patterns = parseAddressPatterns(inline);
  return names.length === 0 && patterns.every(isWholeAddress) ? patterns : null;
}

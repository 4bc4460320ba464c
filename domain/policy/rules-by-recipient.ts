/**
 * Indexes rules by recipient, so that a lookup skips the rules that name only other addresses. A rule set may have
 * thousands of them. Pure.
 */
import { addressPatterns } from '#domain/formats/patterns/address-pattern.ts';
import { isWholeAddress } from '#domain/formats/patterns/pattern.ts';
import type { Condition } from './condition.ts';
import { type NamedLists, splitPatterns } from './named-lists.ts';
import type { Rule } from './rule.ts';

/** The lookup takes a lower-case address and returns rule indexes in order. Some of those rules may still not match. */
export function rulesByRecipient(rules: readonly Rule[], lists: NamedLists): (address: string) => number[] {
  const unrestricted: number[] = [];
  const byAddress = new Map<string, number[]>();
  for (const [index, { when }] of rules.entries()) {
    const only = exactRecipients(when, lists);
    if (only === null) unrestricted.push(index);
    for (const address of only ?? []) byAddress.set(address, [...(byAddress.get(address) ?? []), index]);
  }
  return (address) => [...unrestricted, ...(byAddress.get(address) ?? [])].sort((a, b) => a - b);
}

/** The only addresses that the condition can match, or null if it is not limited to specific addresses. */
function exactRecipients(c: Condition, lists: NamedLists): string[] | null {
  if ('all' in c)
    return c.all.map((member) => exactRecipients(member, lists)).find((only) => only !== null) ?? null;
  if (!('recipient' in c)) return null;
  const { names, own } = splitPatterns(c.recipient, 'address', lists);
  const patterns = addressPatterns(own);
  return names.length === 0 && patterns.every(isWholeAddress) ? patterns : null;
}

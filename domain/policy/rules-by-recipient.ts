/** The rules that can hold for an address, without a look at those that name only others. A book may have thousands of these. Pure. */
import { addressPatterns } from '#domain/formats/patterns/address-pattern.ts';
import { isWholeAddress } from '#domain/formats/patterns/pattern.ts';
import type { Condition } from './condition.ts';
import { type NamedLists, splitPatterns } from './named-lists.ts';
import type { Rule } from './rule.ts';

/** Places in the book, in order; some of these rules may not hold after all. `address` is in lower case. */
export function rulesByRecipient(rules: readonly Rule[], lists: NamedLists): (address: string) => number[] {
  const forAnybody: number[] = [];
  const forSome = new Map<string, number[]>();
  for (const [place, { when }] of rules.entries()) {
    const only = onlyFor(when, lists);
    if (only === null) forAnybody.push(place);
    for (const address of only ?? []) forSome.set(address, [...(forSome.get(address) ?? []), place]);
  }
  return (address) => [...forAnybody, ...(forSome.get(address) ?? [])].sort((a, b) => a - b);
}

/** Null: it may hold for others, too. */
function onlyFor(c: Condition, lists: NamedLists): string[] | null {
  if ('all' in c) return c.all.map((member) => onlyFor(member, lists)).find((only) => only !== null) ?? null;
  if (!('recipient' in c)) return null;
  const { names, own } = splitPatterns(c.recipient, 'address', lists);
  const patterns = addressPatterns(own);
  return names.length === 0 && patterns.every(isWholeAddress) ? patterns : null;
}

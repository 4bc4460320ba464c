/**
 * Detects delivery loops: one rule redirects an address's mail, and the rule for the target redirects it back, so it is
 * never delivered. Pure.
 */

import type { NamedLists } from '../conditions/named-lists.ts';
import { partialMatch } from '../conditions/partial-match.ts';
import type { Direction } from '../facts.ts';
import { reason } from '../reasons.ts';
import { problemAt, type RuleSetProblem } from '../schema-problems.ts';
import { DIRECTIONS } from './coverage.ts';
import type { Rule } from './rule.ts';
import { indexRulesByRecipient } from './rules-by-recipient.ts';

export function findForwardLoops(rules: readonly Rule[], lists: NamedLists): RuleSetProblem[] {
  const forwarding = rules.filter(isForward);
  if (forwarding.length < 2) return [];
  const targets = new Set(forwarding.flatMap(redirectTargets));
  const indexesFor = indexRulesByRecipient(rules, lists);
  const problems = new Map<string, RuleSetProblem>();
  for (const direction of DIRECTIONS)
    for (const start of targets) {
      const hops = findLoop(start, direction, { rules, lists, indexesFor });
      const last = hops.at(-1);
      if (!last) continue;
      const path = `rules.${last.ruleIndex}.passes.0.deliverTo`;
      const route = [start, ...hops.map(({ to }) => to)].join(' → ');
      problems.set(path, problemAt(path, reason('problem.loop', { route })));
    }
  return [...problems.values()].slice(0, 1); // The other rules in the loop would report the same problem.
}

interface Hop {
  readonly ruleIndex: number;
  readonly to: string;
}

interface IndexedRules {
  readonly rules: readonly Rule[];
  readonly lists: NamedLists;
  readonly indexesFor: (address: string) => number[];
}

/**
 * Follows the redirections that apply to every message. Returns the hops if they lead back to `start`, and otherwise an
 * empty list.
 */
function findLoop(start: string, direction: Direction, { rules, lists, indexesFor }: IndexedRules): Hop[] {
  const hops: Hop[] = [];
  const seen = new Set<string>();
  let address = start;
  while (!seen.has(address)) {
    seen.add(address);
    const known = { direction, recipient: { address, lists } };
    const canMatch = (index: number): boolean => partialMatch((rules[index] as Rule).when, known) !== 'never';
    const index = indexesFor(address).find(canMatch) ?? -1;
    const rule = rules[index];
    if (!rule || !isForward(rule) || partialMatch(rule.when, known) !== 'always') return [];
    const [to] = redirectTargets(rule);
    if (to === undefined || to === address) return [];
    hops.push({ ruleIndex: index, to });
    if (to === start) return hops;
    address = to;
  }
  return [];
}

/** Whether the rule redirects the message to a single other address. */
const isForward = ({ passes }: Rule): boolean => passes.length === 1 && passes[0]?.deliverTo !== undefined;

const redirectTargets = ({ passes }: Rule): string[] =>
  passes.flatMap(({ deliverTo }) => (deliverTo === undefined ? [] : [deliverTo.toLowerCase()]));

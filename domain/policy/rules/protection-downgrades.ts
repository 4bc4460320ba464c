/**
 * Finds subject commands that would remove protection, by letting a message go out unencrypted or bypass a rule that
 * would stop it. Such commands are ignored (planning/variants.ts): senders may add protection, but are not trusted to
 * remove it. Pure.
 */
import type { Pass } from '../actions.ts';
import { type Condition, referencedCommands } from '../conditions/condition.ts';
import { type KnownFacts, partialMatch } from '../conditions/partial-match.ts';
import { conjuncts, excludes } from '../conditions/rule-overlap.ts';
import { reason } from '../reasons.ts';
import { problemAt, type RuleSetProblem } from '../schema-problems.ts';
import type { Rule } from './rule.ts';

const NO_COMMANDS: ReadonlySet<string> = new Set();
/** Commands are honoured only in mail from inside. */
const FROM_INSIDE = ['outgoing', 'internal'] as const;

export function findProtectionDowngrades(rules: readonly Rule[]): RuleSetProblem[] {
  const commands = new Set(rules.flatMap(({ when }) => referencedCommands(when)));
  const problems = new Map<string, RuleSetProblem>();
  for (const command of commands)
    for (const direction of FROM_INSIDE) {
      const withCommand = { direction, commands: new Set([command]) };
      const withoutCommand = { direction, commands: NO_COMMANDS };
      for (const index of rules.keys()) {
        const downgrade = findDowngrade(rules, index, withCommand, withoutCommand);
        if (!downgrade) continue;
        const { strong, weak } = downgrade;
        const problem = reason('problem.downgrade', { command, strong: strong.name, weak: weak.name });
        problems.set(`${index} ${command}`, problemAt(`rules.${index}.when`, problem));
      }
    }
  return [...problems.values()];
}

/** `strong` applies without the command, and `weak` with it. */
interface Downgrade {
  readonly strong: Rule;
  readonly weak: Rule;
}

/** Whether the command turns the rule at `index` off although it protects, or on although a later rule would protect. */
function findDowngrade(
  rules: readonly Rule[],
  index: number,
  withCommand: KnownFacts,
  withoutCommand: KnownFacts,
): Downgrade | null {
  const rule = rules[index]!;
  const mayMatch = (known: KnownFacts): boolean => partialMatch(rule.when, known) !== 'never';
  if (isProtective(rule)) {
    const isTurnedOff = !mayMatch(withCommand) && mayMatch(withoutCommand);
    const weak = isTurnedOff ? findNextRule(rules, index, withCommand, { isProtecting: false }) : null;
    return weak && { strong: rule, weak };
  }
  const isTurnedOn = !mayMatch(withoutCommand) && mayMatch(withCommand);
  const strong = isTurnedOn ? findNextRule(rules, index, withoutCommand, { isProtecting: true }) : null;
  return strong && { strong, weak: rule };
}

/** The first rule after `index` for which `isProtective` equals `isProtecting`. The search stops at a rule that always matches. */
function findNextRule(
  rules: readonly Rule[],
  index: number,
  known: KnownFacts,
  { isProtecting }: { isProtecting: boolean },
): Rule | null {
  const sourceRule = rules[index]!;
  for (const rule of rules.slice(index + 1)) {
    const match = partialMatch(rule.when, known);
    if (match === 'never' || excludes(sourceRule.when, rule.when)) continue;
    if (isProtective(rule) === isProtecting) return rule;
    if (match === 'always') return null;
  }
  return null;
}

/** Whether the rule never delivers the message to the recipient unencrypted. */
export const isProtective = ({ passes, when }: Rule): boolean =>
  passes.every((pass) => pass.deliverTo !== undefined || isProtectivePass(pass)) || isEncryptedAlready(when);

const isProtectivePass = ({ actions }: Pass): boolean =>
  actions.some(
    (action) =>
      ['hold', 'delete', 'backToSender'].includes(action.do) ||
      (action.do === 'encrypt' && action.otherwise !== 'clear'),
  );

const isEncryptedAlready = (when: Condition): boolean =>
  conjuncts(when).some((part) => 'isEncrypted' in part && part.isEncrypted);

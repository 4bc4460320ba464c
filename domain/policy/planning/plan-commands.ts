/**
 * Subject commands may add protection but never remove it. If a message would be sent unencrypted only because of a
 * command, the rules are evaluated without commands, unless the rule set allows such commands. Pure.
 */

import { SECURE } from '../commands/subject-commands.ts';
import { getDirection, type MailFacts, type RecipientFacts } from '../facts.ts';
import { reason } from '../reasons.ts';
import type { CompiledRuleSet } from '../rules/compile.ts';
import type { RecipientPlan } from './plan.ts';
import { planUnderUncertainty } from './plan-uncertain.ts';
import { PROTECTION_LEVEL, planLevel } from './protection-order.ts';

/** Takes the same parameters as `planRecipient`. */
export function planWithCommands(
  ruleSet: CompiledRuleSet,
  mail: MailFacts,
  recipient: RecipientFacts,
  overriddenRules: readonly string[],
  factsByAddress?: ReadonlyMap<string, RecipientFacts>,
): RecipientPlan {
  const plan = planUnderUncertainty(ruleSet, mail, recipient, overriddenRules, factsByAddress);
  if (mail.commands.size === 0 || ruleSet.source.commandsMayUnprotect) return plan;
  if (!leavesUnencrypted(plan, mail, recipient)) return plan;
  const plainPlan = planUnderUncertainty(
    ruleSet,
    omitCommands(mail),
    recipient,
    overriddenRules,
    factsByAddress,
  );
  // If no rule matches without the command, nothing requires encryption: the command is what allows the message to be
  // sent at all.
  if (plainPlan.rule === null || leavesUnencrypted(plainPlan, mail, recipient)) return plan;
  const ignored = reason('step.commandsIgnored', { rule: plan.rule ?? '' });
  return { ...plainPlan, ignoresCommands: true, reasons: [...plainPlan.reasons, ignored] };
}

const NO_COMMANDS: ReadonlySet<string> = new Set();

export const omitCommands = (mail: MailFacts): MailFacts => ({ ...mail, commands: NO_COMMANDS });

export const withSecureCommand = (mail: MailFacts): MailFacts => ({
  ...mail,
  commands: new Set([...mail.commands, SECURE]),
});

/** The facts against which the plan's rules were evaluated. */
export function effectiveFacts(mail: MailFacts, plan: RecipientPlan): MailFacts {
  if (plan.ignoresCommands) return omitCommands(mail);
  return plan.addsSecureCommand ? withSecureCommand(mail) : mail;
}

export function leavesUnencrypted(
  plan: RecipientPlan,
  mail: MailFacts,
  { address, isOurs }: RecipientFacts,
): boolean {
  if (getDirection(mail.zone, isOurs) !== 'outgoing' || mail.isEncrypted) return false;
  return planLevel(plan, address) === PROTECTION_LEVEL.unencrypted;
}

/**
 * Subject commands add protection and never take it away: where a mail would leave unencrypted only because of one, the rules are
 * asked as if it gave none. A rule book may allow it. Pure.
 */

import type { CompiledRuleSet } from './compile.ts';
import { directionOf, type MailFacts, type RecipientFacts } from './facts.ts';
import type { RecipientPlan } from './plan.ts';
import { planUnderUncertainty } from './plan-uncertain.ts';
import { reason } from './reasons.ts';

type Others = ReadonlyMap<string, RecipientFacts>;

/** As `planRecipient`. */
export function planWithCommands(
  book: CompiledRuleSet,
  mail: MailFacts,
  recipient: RecipientFacts,
  past: readonly string[],
  others?: Others,
): RecipientPlan {
  const plan = planUnderUncertainty(book, mail, recipient, past, others);
  if (mail.commands.size === 0 || book.book.commandsMayUnprotect || !leavesOpen(plan, mail, recipient))
    return plan;
  const without = planUnderUncertainty(book, withoutCommands(mail), recipient, past, others);
  // No rule is no demand: then the command is what lets the mail pass at all.
  if (without.rule === null || leavesOpen(without, mail, recipient)) return plan;
  const ignored = reason('step.commandsIgnored', { rule: plan.rule ?? '' });
  return { ...without, ignoresCommands: true, reasons: [...without.reasons, ignored] };
}

const NONE: ReadonlySet<string> = new Set();

const withoutCommands = (mail: MailFacts): MailFacts => ({ ...mail, commands: NONE });

/** The mail, as the rules were asked about it. */
export const effectiveFacts = (mail: MailFacts, { ignoresCommands }: RecipientPlan): MailFacts =>
  ignoresCommands ? withoutCommands(mail) : mail;

function leavesOpen(
  { copies }: RecipientPlan,
  mail: MailFacts,
  { address, isOurs }: RecipientFacts,
): boolean {
  if (directionOf(mail.zone, isOurs) !== 'outgoing' || mail.isEncrypted) return false;
  return copies.some(({ deliverTo, protection }) => deliverTo === address && protection.encrypt === null);
}

/**
 * Any correspondent can make a conversation protected, so that fact must never take a message past a stricter rule. The
 * rules are evaluated with and without it, and the stricter plan applies. Pure.
 */
import { protectsAsWell } from './compare-plans.ts';
import type { CompiledRuleSet } from './compile.ts';
import type { MailFacts, RecipientFacts } from './facts.ts';
import { contentEncryption, type RecipientPlan } from './plan.ts';
import { planWithCommands } from './plan-commands.ts';
import { planLevel } from './protection-order.ts';
import { type Reason, reason } from './reasons.ts';

/** Takes the same parameters as `planRecipient`. */
export function planWithConversation(
  ruleSet: CompiledRuleSet,
  mail: MailFacts,
  recipient: RecipientFacts,
  overriddenRules: readonly string[],
  others?: ReadonlyMap<string, RecipientFacts>,
): RecipientPlan {
  const plan = planWithCommands(ruleSet, mail, recipient, overriddenRules, others);
  if (!mail.conversation || (mail.conversation === 'encrypted' && !ruleSet.testsConversation)) return plan;
  const ordinary = planWithCommands(ruleSet, withoutConversation(mail), recipient, overriddenRules, others);
  const command = mail.conversation === 'encrypted' ? ruleSet.book.conversationOverride : undefined;
  if (command !== undefined && mail.commands.has(command))
    return withReason(ordinary, reason('step.conversationOverridden', { command }));
  const isAsStrict =
    planLevel(plan) > planLevel(ordinary) ||
    (plan.end.kind === 'delivered' && protectsAsWell(plan, ordinary));
  const stricter = isAsStrict ? plan : ordinary;
  return mail.wasSubjectHidden && !recipient.form?.headers ? withHiddenSubject(stricter) : stricter;
}

const withoutConversation = (mail: MailFacts): MailFacts => ({ ...mail, conversation: undefined });

/** The facts with which the rules are evaluated. Whatever either variant needs must be looked up. */
export const conversationVariants = (mail: MailFacts): MailFacts[] =>
  mail.conversation ? [mail, withoutConversation(mail)] : [mail];

const withReason = (plan: RecipientPlan, step: Reason): RecipientPlan => ({
  ...plan,
  reasons: [...plan.reasons, step],
});

function withHiddenSubject(plan: RecipientPlan): RecipientPlan {
  if (!plan.copies.some(({ protection }) => contentEncryption(protection.encrypt))) return plan;
  const copies = plan.copies.map((copy) =>
    contentEncryption(copy.protection.encrypt)
      ? { ...copy, protection: { ...copy.protection, headers: 'hidden' as const } }
      : copy,
  );
  return withReason({ ...plan, copies }, reason('step.conversationHidesSubject'));
}

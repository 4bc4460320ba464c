/**
 * Any correspondent can make a conversation protected, or choose a subject in which replies inherit a keyword. Neither
 * may take a message past a stricter rule, so the rules are evaluated with and without each, and the stricter plan
 * applies. Pure.
 */

import type { MailFacts, RecipientFacts } from '../facts.ts';
import { type Reason, reason } from '../reasons.ts';
import type { CompiledRuleSet } from '../rules/compile.ts';
import { isAtLeastAsProtective } from './compare-plans.ts';
import { contentEncryption, type RecipientPlan } from './plan.ts';
import { planWithCommands, withSecureCommand } from './plan-commands.ts';
import { planLevel } from './protection-order.ts';

/** Takes the same parameters as `planRecipient`. */
export function planWithConversation(
  ruleSet: CompiledRuleSet,
  mail: MailFacts,
  recipient: RecipientFacts,
  overriddenRules: readonly string[],
  factsByAddress?: ReadonlyMap<string, RecipientFacts>,
): RecipientPlan {
  const planWith = (facts: MailFacts): RecipientPlan =>
    planWithCommands(ruleSet, facts, recipient, overriddenRules, factsByAddress);
  const plan = planWithInferredCommands(mail, planWith);
  if (!mail.conversation || (mail.conversation === 'encrypted' && !ruleSet.testsConversation)) return plan;
  const ordinary = planWithInferredCommands(withoutConversation(mail), planWith);
  const command = ruleSet.source.conversationOverride;
  const hasOverride = command !== undefined && mail.commands.has(command);
  if (hasOverride && mail.conversation === 'encrypted')
    return withReason(ordinary, reason('step.conversationOverridden', { command }));
  const stricter = isAsStrict(plan, ordinary) ? plan : ordinary;
  const result = mail.wasSubjectHidden && !recipient.form?.headers ? withHiddenSubject(stricter) : stricter;
  return hasOverride ? withReason(result, reason('step.conversationOverrideIgnored', { command })) : result;
}

function planWithInferredCommands(
  mail: MailFacts,
  planWith: (facts: MailFacts) => RecipientPlan,
): RecipientPlan {
  const plan = planWith(mail);
  if (!mail.inferredCommands || plan.end.kind !== 'delivered') return plan;
  const ordinary = planWith(withoutInferredCommands(mail));
  if (isAsStrict(plan, ordinary)) return plan;
  return withReason(ordinary, reason('step.keywordIgnored', { rule: plan.rule ?? '' }));
}

const isAsStrict = (plan: RecipientPlan, other: RecipientPlan): boolean =>
  planLevel(plan) > planLevel(other) || (plan.end.kind === 'delivered' && isAtLeastAsProtective(plan, other));

const withoutInferredCommands = ({ inferredCommands, ...mail }: MailFacts): MailFacts => ({
  ...mail,
  commands: mail.commands.difference(new Set(inferredCommands)),
});

const withoutConversation = (mail: MailFacts): MailFacts => ({ ...mail, conversation: undefined });

/** The facts with which the rules are evaluated. Whatever any variant needs must be looked up. */
export function conversationVariants(mail: MailFacts): MailFacts[] {
  const demanded = mail.encryptionDemand ? [mail, withSecureCommand(mail)] : [mail];
  const variants = mail.conversation ? [...demanded, ...demanded.map(withoutConversation)] : demanded;
  return mail.inferredCommands ? [...variants, ...variants.map(withoutInferredCommands)] : variants;
}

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

/**
 * Outsiders can influence some facts: any correspondent can make a conversation protected, or choose a subject in which
 * replies inherit a keyword. They may add protection, but must not take a message past a stricter rule. So the rules are
 * applied to each variant of the message, with and without them, and the strictest plan wins. Pure.
 */

import { SECURE } from '../commands/subject-commands.ts';
import { getDirection, type MailFacts } from '../facts.ts';
import { reason } from '../reasons.ts';
import type { PlanContext } from './context.ts';
import { hasConversationOverride, isInConversation } from './floor.ts';
import { type RecipientPlan, withReasons } from './plan.ts';
import { planByRules } from './plan-uncertain.ts';
import { isAsStrict, PROTECTION_LEVEL, planLevel } from './protection-order.ts';

/** A variant is planned only if it is needed, because planning it can cause key and TLS lookups (required-keys.ts). */
type PlanOnDemand = () => RecipientPlan;

interface Influence {
  readonly isPresent: (context: PlanContext) => boolean;
  readonly omit: (mail: MailFacts) => MailFacts;
  /** Chooses between the plans with and without it. */
  readonly choose: (plan: RecipientPlan, planWithout: PlanOnDemand, context: PlanContext) => RecipientPlan;
}

const NO_COMMANDS: ReadonlySet<string> = new Set();

export const omitCommands = (mail: MailFacts): MailFacts => ({ ...mail, commands: NO_COMMANDS });

export const withSecureCommand = (mail: MailFacts): MailFacts => ({
  ...mail,
  commands: new Set([...mail.commands, SECURE]),
});

const COMMANDS: Influence = {
  isPresent: ({ ruleSet, mail }) => mail.commands.size > 0 && !ruleSet.source.commandsMayUnprotect,
  omit: omitCommands,
  choose(plan, planWithout, context) {
    if (!leavesUnencrypted(plan, context)) return plan;
    const plain = planWithout();
    // If no rule matches without the command, nothing requires encryption: the command is what allows the message to be sent.
    if (plain.rule === null || leavesUnencrypted(plain, context)) return plan;
    const step = reason('step.commandsIgnored', { rule: plan.rule ?? '' });
    return withReasons({ ...plain, ignoresCommands: true }, step);
  },
};

const INFERRED_KEYWORDS: Influence = {
  isPresent: ({ mail }) => mail.inferredCommands !== undefined,
  omit: ({ inferredCommands, ...mail }) => ({
    ...mail,
    commands: mail.commands.difference(new Set(inferredCommands)),
  }),
  choose(plan, planWithout) {
    if (plan.end.kind !== 'delivered') return plan;
    const ordinary = planWithout();
    if (isAsStrict(plan, ordinary)) return plan;
    return withReasons(ordinary, reason('step.keywordIgnored', { rule: plan.rule ?? '' }));
  },
};

const CONVERSATION: Influence = {
  isPresent: isInConversation,
  omit: (mail) => ({ ...mail, conversation: undefined }),
  choose(plan, planWithout, context) {
    const ordinary = planWithout();
    const stricter = isAsStrict(plan, ordinary) ? plan : ordinary;
    if (!hasConversationOverride(context)) return stricter;
    const command = context.ruleSet.source.conversationOverride ?? '';
    return context.mail.conversation === 'encrypted'
      ? withReasons(ordinary, reason('step.conversationOverridden', { command }))
      : withReasons(stricter, reason('step.conversationOverrideIgnored', { command }));
  },
};

/** In the order in which they are settled. */
const INFLUENCES: readonly Influence[] = [COMMANDS, INFERRED_KEYWORDS, CONVERSATION];

export function planStrictest(context: PlanContext): RecipientPlan {
  const influences = INFLUENCES.filter(({ isPresent }) => isPresent(context));
  let plans = listVariants(context.mail, influences).map(
    (mail): PlanOnDemand =>
      () =>
        planByRules({ ...context, mail }),
  );
  // Neighbours differ only in the next influence, so each round halves the list.
  for (const { choose } of influences)
    plans = toPairs(plans).map(
      ([planWith, planWithout]) =>
        () =>
          choose(planWith(), planWithout, context),
    );
  return plans[0]!();
}

/** Every combination of having and lacking the influences. */
const listVariants = (mail: MailFacts, influences: readonly Influence[]): MailFacts[] =>
  influences.reduceRight(
    (variants, { omit }) => variants.flatMap((variant) => [variant, omit(variant)]),
    [mail],
  );

const toPairs = <T>(items: readonly T[]): [T, T][] =>
  Array.from({ length: items.length / 2 }, (_, i) => [items[2 * i]!, items[2 * i + 1]!]);

/**
 * The variants for which the rules' needs must be looked up, including those that the Encrypt button adds. Whether one is
 * also needed without its commands depends on its plan.
 */
export function variantsToLookUp(mail: MailFacts): MailFacts[] {
  const influences = [
    ...(mail.inferredCommands ? [INFERRED_KEYWORDS] : []),
    ...(mail.conversation ? [CONVERSATION] : []),
  ];
  const demanded = mail.encryptionDemand ? [mail, withSecureCommand(mail)] : [mail];
  return demanded.flatMap((variant) => listVariants(variant, influences));
}

/** The facts against which the plan's rules were evaluated. */
export function effectiveFacts(mail: MailFacts, plan: RecipientPlan): MailFacts {
  if (plan.ignoresCommands) return omitCommands(mail);
  return plan.addsSecureCommand ? withSecureCommand(mail) : mail;
}

export function leavesUnencrypted(plan: RecipientPlan, { mail, recipient }: PlanContext): boolean {
  if (getDirection(mail.zone, recipient.isOurs) !== 'outgoing' || mail.isEncrypted) return false;
  return planLevel(plan) === PROTECTION_LEVEL.unencrypted;
}

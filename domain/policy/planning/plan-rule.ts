/** Plans the copies of the first rule that matches, pass by pass. Pure. `reasons` collects the steps for the trace. */

import { addressKey } from '#domain/formats/address/address.ts';
import { isRedirected, type Pass } from '../actions.ts';
import { isTypoCommand } from '../commands/subject-commands.ts';
import { referencedCommands } from '../conditions/condition.ts';
import { getDirection } from '../facts.ts';
import { getOverrideKind, OVERRIDES } from '../overrides.ts';
import { type Reason, reason } from '../reasons.ts';
import { chooseRule } from '../rules/choose-rule.ts';
import type { CompiledRule } from '../rules/compile.ts';
import { applyMeetingSetting } from '../rules/meeting-requests.ts';
import { handleAutomaticMessage, isReleasableBounce } from '../steps/automatic-messages.ts';
import { type Forwarding, planForwardings } from '../steps/forward.ts';
import { withPrecaution } from '../steps/precaution.ts';
import { protectReply } from '../steps/protected-reply.ts';
import { collectSideEffects } from '../steps/side-effects.ts';
import type { PlanContext } from './context.ts';
import { bounceOrQuarantine, type Copy, type RecipientPlan } from './plan.ts';
import { type PassResult, planPass } from './plan-pass.ts';
import { isEncrypted } from './protection-order.ts';

/** `firstMatch` saves choosing the rule again. */
export function planFirstMatch(context: PlanContext, firstMatch?: CompiledRule | null): RecipientPlan {
  const { ruleSet, mail, recipient, overrides } = context;
  const withoutRule = (end: RecipientPlan['end'], reasons: Reason[]): RecipientPlan => ({
    recipient: recipient.address,
    rule: null,
    copies: [],
    end,
    reasons,
  });
  if (getDirection(mail.zone, recipient.isOurs) === 'relay')
    return withoutRule({ kind: 'hold', reason: 'relay from outside' }, [
      explainDirection(context),
      reason('step.relayDenied'),
    ]);
  const chosen = firstMatch === undefined ? chooseRule(ruleSet, mail, recipient, overrides) : firstMatch;
  if (chosen) return planRule(chosen, context);
  // An operator who released the message wanted it delivered, but no rule says how. It is neither sent unencrypted nor bounced.
  const end: RecipientPlan['end'] =
    overrides.length > 0
      ? { kind: 'hold', reason: 'no other rule matches' }
      : bounceOrQuarantine(mail, 'no-rule-matches', '');
  return withoutRule(end, explainChoice(null, context));
}

export const explainDirection = ({ mail, recipient }: PlanContext): Reason =>
  reason(`step.direction.${getDirection(mail.zone, recipient.isOurs)}`);

/** The first steps of an explanation: the direction, what operators have overridden, and the rule. */
export function explainChoice(rule: string | null, context: PlanContext): Reason[] {
  const releases = context.overrides.map((name) => {
    const kind = getOverrideKind(name);
    return kind ? reason(`step.releasedDespite.${kind}`) : reason('step.released', { rule: name });
  });
  const choice = rule === null ? reason('step.noRule') : reason('step.rule', { rule });
  return [explainDirection(context), ...releases, choice];
}

function planRule(chosen: CompiledRule, context: PlanContext): RecipientPlan {
  const { mail, recipient } = context;
  const { rule, combinedRules } = chosen;
  const reasons = explainChoice(rule.name, context);
  if (combinedRules)
    reasons.push(reason('step.combined', { rules: combinedRules.map((name) => `'${name}'`) }));
  if (recipient.keySearch) reasons.push(reason('step.keyLookup', { results: recipient.keySearch }));
  const asks = collectSideEffects(rule, mail, recipient, reasons);
  const { copies, end } = planPasses(chosen, context, reasons);
  return {
    recipient: recipient.address,
    rule: rule.name,
    passes: combinedRules && rule.passes,
    copies,
    end,
    asks,
    reasons,
  };
}

/** The first pass that produces no copy ends the rule. A quarantine keeps back the earlier copies too. */
function planPasses(
  chosen: CompiledRule,
  context: PlanContext,
  reasons: Reason[],
): Pick<RecipientPlan, 'copies' | 'end'> {
  const { ruleSet, mail, recipient, factsByAddress, addedEncryption } = context;
  const { meetingRequests } = ruleSet.source;
  const copies: Copy[] = [];
  for (const configured of chosen.rule.passes) {
    const byRule = applyMeetingSetting(configured, mail, meetingRequests, ruleSet.testsConversation, reasons);
    const pass = protectReply(byRule, mail, recipient, addedEncryption, reasons);
    if (!isRedirected(pass)) {
      const result = planOwnPass(pass, chosen, context, reasons);
      if ('end' in result) return { copies: result.end.kind === 'hold' ? [] : copies, end: result.end };
      copies.push(result.copy);
    }
    for (const forwarding of planForwardings(pass, mail, recipient, factsByAddress)) {
      // A rule for many recipients may forward to one of them, who must not get the message twice.
      if (!isRedirected(pass) && addressKey(forwarding.address) === addressKey(recipient.address)) continue;
      const result = planForwardedCopy(forwarding, reasons);
      if ('end' in result) return { copies: [], end: result.end };
      copies.push(result.copy);
    }
  }
  return { copies, end: { kind: 'delivered' } };
}

function planOwnPass(pass: Pass, chosen: CompiledRule, context: PlanContext, reasons: Reason[]): PassResult {
  const { ruleSet, mail, recipient, overrides } = context;
  const isConfidential = chosen.isConfidential !== null || chosen.combinedRules !== undefined;
  const handling = handleAutomaticMessage(
    pass,
    { ruleSet, mail, recipient, isConfidential, overrides },
    reasons,
  );
  const result = planPass(withPrecaution(handling.pass, context.precaution), mail, recipient, reasons);
  if ('copy' in result) {
    const { stripping } = handling;
    return stripping
      ? { copy: { ...result.copy, protection: { ...result.copy.protection, stripping } } }
      : result;
  }
  const { end } = result;
  if (end.kind === 'hold' && end.waitsFor !== undefined && isReleasableBounce(pass, mail, recipient))
    return { end: { ...end, override: OVERRIDES.bounce } };
  // The notice then explains the bounce in the sender's language.
  if (end.kind === 'back-to-sender' && end.failure === 'no-rule-matches' && catchesTypo(chosen, context))
    return { end: { ...end, failure: 'mistyped-command' } };
  return result;
}

const catchesTypo = ({ rule }: CompiledRule, { ruleSet, mail }: PlanContext): boolean =>
  referencedCommands(rule.when).some(
    (name) => mail.commands.has(name) && isTypoCommand(ruleSet.source.commands[name] ?? []),
  );

function planForwardedCopy({ address, pass, mail, recipient }: Forwarding, reasons: Reason[]): PassResult {
  reasons.push(reason('step.forwarded', { address }));
  const result = planPass(pass, mail, recipient, reasons);
  if ('end' in result)
    return { end: { kind: 'hold', reason: `cannot be forwarded to ${address} as the rule says` } };
  const { decrypt, protection } = result.copy;
  const canDecrypt = recipient.isOurs || isEncrypted(protection);
  return {
    copy: { ...result.copy, deliverTo: address, protectFor: address, decrypt: decrypt && canDecrypt },
  };
}

/**
 * Determines which addresses must be looked up in a directory before a message is decided: only those on which the
 * choice of rule or a sign-in by SMS actually depends. Pure.
 */

import { type Action, getSignInMethods } from '../actions.ts';
import { getUserFacts } from '../conditions/directory-conditions.ts';
import type { MailFacts, RecipientFacts } from '../facts.ts';
import { evaluateRule, findCandidateRules } from '../rules/candidate-rules.ts';
import type { CompiledRuleSet } from '../rules/compile.ts';
import { subjectHidingAction } from '../steps/protected-reply.ts';

/** Includes lookups whose need depends on authentication checks that have not run yet (mail-authentication.ts). */
export function requiredDirectoryLookups(
  ruleSet: CompiledRuleSet,
  mail: MailFacts,
  recipient: RecipientFacts,
  overriddenRules: readonly string[],
): string[] {
  const hasPendingLookup = [getUserFacts('sender', mail, recipient), recipient.person].some(
    (user) => user?.unknown?.because === 'not-asked',
  );
  if (!hasPendingLookup) return [];
  // A command that would remove protection is ignored, so the rules are also evaluated without commands.
  const variants = mail.commands.size > 0 ? [mail, { ...mail, commands: new Set<string>() }] : [mail];
  const candidates = variants.map((variant) =>
    findCandidateRules(ruleSet, variant, recipient, overriddenRules, { isBeforeAuthentication: true }),
  );
  const parties = new Set(candidates.flatMap((candidate) => [...candidate.unknownParties]));
  for (const rule of [...ruleSet.monitors, ...ruleSet.precautions, ...ruleSet.questions]) {
    const { unknownParties } = evaluateRule(ruleSet, rule, mail, recipient, {
      isBeforeAuthentication: true,
    });
    for (const party of unknownParties) parties.add(party);
  }
  const actions: Action[] = candidates
    .flatMap(({ rules }) => rules)
    .flatMap(({ rule }) => rule.passes.flatMap((pass) => pass.actions));
  if (mail.repeatsHiddenSubject) actions.push(subjectHidingAction(ruleSet));
  if (
    recipient.sms === 'directory-pending' &&
    actions.some((action) => getSignInMethods(action)?.includes('sms'))
  )
    parties.add('recipient');
  return [...parties].flatMap((party) => {
    const { unknown } = getUserFacts(party, mail, recipient);
    return unknown?.because === 'not-asked' ? unknown.addresses : [];
  });
}

/**
 * Determines which addresses must be looked up in a directory before a message is decided: only those on which the
 * choice of rule actually depends. Pure.
 */

import { candidateRules } from './candidate-rules.ts';
import type { CompiledRuleSet } from './compile.ts';
import { personOf } from './directory-conditions.ts';
import type { MailFacts, RecipientFacts } from './facts.ts';

/** Includes lookups whose need depends on authentication checks that have not run yet (mail-authentication.ts). */
export function requiredDirectoryLookups(
  ruleSet: CompiledRuleSet,
  mail: MailFacts,
  recipient: RecipientFacts,
  overriddenRules: readonly string[],
): string[] {
  const hasPendingLookup = [mail.senderPerson, recipient.person].some(
    (one) => one?.unknown?.because === 'not-asked',
  );
  if (!hasPendingLookup) return [];
  // A command that would remove protection is ignored, so the rules are also evaluated without commands.
  const variants = mail.commands.size > 0 ? [mail, { ...mail, commands: new Set<string>() }] : [mail];
  const sides = new Set(
    variants.flatMap((one) => [...candidateRules(ruleSet, one, recipient, overriddenRules, true).sides]),
  );
  return [...sides].flatMap((side) => {
    const { unknown } = personOf(side, mail, recipient);
    return unknown?.because === 'not-asked' ? unknown.addresses : [];
  });
}

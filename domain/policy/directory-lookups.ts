/**
 * Whom a directory has to be asked about before a mail is decided: only people on whom a rule depends, whatever else it asks.
 * Pure.
 */

import { candidateRules } from './candidate-rules.ts';
import type { CompiledRuleSet } from './compile.ts';
import { personOf } from './directory-conditions.ts';
import type { MailFacts, RecipientFacts } from './facts.ts';

/** Also where only the results of checks decide that are not made yet (mail-authentication.ts). */
export function requiredDirectoryLookups(
  book: CompiledRuleSet,
  mail: MailFacts,
  recipient: RecipientFacts,
  past: readonly string[],
): string[] {
  const isAsked = [mail.senderPerson, recipient.person].some((one) => one?.unknown?.because === 'not-asked');
  if (!isAsked) return [];
  // A command that would take a protection away is not obeyed: the rules are asked without it, too.
  const asked = mail.commands.size > 0 ? [mail, { ...mail, commands: new Set<string>() }] : [mail];
  const sides = new Set(asked.flatMap((one) => [...candidateRules(book, one, recipient, past, true).sides]));
  return [...sides].flatMap((side) => {
    const { unknown } = personOf(side, mail, recipient);
    return unknown?.because === 'not-asked' ? unknown.addresses : [];
  });
}

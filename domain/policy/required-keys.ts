/**
 * Determines whether the decision for a recipient depends on a missing key, because a rule tests for it or would
 * encrypt with it. Only then is a key lookup worthwhile. Pure.
 */
import type { CompiledRuleSet } from './compile.ts';
import { directionOf, type MailFacts, type RecipientFacts, type SignMethod } from './facts.ts';
import { planWithCommands } from './plan-commands.ts';

/** Empty if the recipient has a key of any kind, because that key will be used. */
export function requiredKeys(
  book: CompiledRuleSet,
  mail: MailFacts,
  recipient: RecipientFacts,
  past: readonly string[],
): SignMethod[] {
  const { possible } = recipient;
  if (recipient.comesBack) return []; // The recipient is on this gateway, so no other source would have the keys.
  if (directionOf(mail.zone, recipient.isOurs) !== 'outgoing' || possible.smime || possible.openpgp)
    return [];
  const asked = new Set<SignMethod>();
  const watched: RecipientFacts['possible'] = {
    get smime() {
      asked.add('smime');
      return false;
    },
    get openpgp() {
      asked.add('openpgp');
      return false;
    },
    pdf: possible.pdf,
    ...(possible.webmail !== undefined && { webmail: possible.webmail }),
  };
  planWithCommands(book, mail, { ...recipient, possible: watched }, past);
  return [...asked];
}

/**
 * Whether the decision about a recipient depends on a key that is not known: a rule asks for it, in a condition or as what it
 * would encrypt with. Only then is it worth a search. Pure.
 */
import type { CompiledRuleSet } from './compile.ts';
import { directionOf, type MailFacts, type RecipientFacts, type SignMethod } from './facts.ts';
import { planWithCommands } from './plan-commands.ts';

/** Empty for whoever has a key of any kind: he is written to with that one. */
export function requiredKeys(
  book: CompiledRuleSet,
  mail: MailFacts,
  recipient: RecipientFacts,
  past: readonly string[],
): SignMethod[] {
  const { possible } = recipient;
  if (recipient.comesBack) return []; // A neighbour: nobody else would know his keys.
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

/**
 * A reset command in the subject replaces the password of the only address in To. Other recipients keep theirs, because a
 * reset signs them out and locks them out until somebody tells them the new one.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { parseAddressList } from '#domain/formats/address/address-list.ts';
import { wordsInBraces } from '#domain/formats/mime/subject.ts';
import type { DecryptedMail } from '#domain/mail/stages.ts';
import { parsePdfCommands } from '#domain/partners/pdf/subject-commands.ts';
import type { Copy, RecipientPlan } from '#domain/policy/planning/plan.ts';
import { reason } from '#domain/policy/reasons.ts';
import type { FactsResponse } from '#node/mail/pipeline/contracts/facts.ts';

type AddressedMessage = Pick<DecryptedMail, 'entity' | 'facts'>;

/** The header counts, not the envelope: a mail server may submit one message in several transactions. */
export function findOnlyAddressee({ entity }: AddressedMessage): string | null {
  const to = entity.header.fields.flatMap(({ key, value }) => (key === 'to' ? [value] : []));
  const list = parseAddressList(to.join(', '));
  if (!list.ok) return null;
  const addresses = new Set(list.mailboxes.map(({ address }) => addressKey(address.text)));
  const [first = null] = addresses;
  return addresses.size === 1 ? first : null;
}

export const isOnlyAddressee = (message: AddressedMessage, recipient: string): boolean =>
  findOnlyAddressee(message) === addressKey(recipient);

/** Only internal senders can give commands. */
export const requestsWebmailReset = ({ facts }: AddressedMessage, command: string | undefined): boolean =>
  command !== undefined && facts.author !== null && wordsInBraces(facts.subject).includes(command);

/**
 * Without a single addressee, the message bounces for those whose password the command could mean. It also bounces for an
 * addressee whose webmail account belongs to another organisation or is under content protection, because the password
 * would open other senders' messages.
 */
export function bounceRejectedReset(
  message: AddressedMessage,
  plans: readonly RecipientPlan[],
  { webmailReset, pdfPolicy, recipients }: Pick<FactsResponse, 'webmailReset' | 'pdfPolicy' | 'recipients'>,
): readonly RecipientPlan[] {
  const resetsWebmail = requestsWebmailReset(message, webmailReset);
  const resetsPdf =
    message.facts.author !== null && parsePdfCommands(message.facts.subject, pdfPolicy.commands).reset;
  if (!resetsWebmail && !resetsPdf) return plans;
  const addressee = findOnlyAddressee(message);
  const account = recipients.find((recipient) => addressKey(recipient.address) === addressee)?.webmail;
  if (addressee !== null && !account?.belongsToOtherOrganisation && !account?.resetNeedsApproval)
    return plans;
  const failure = addressee === null ? 'reset-ambiguous' : 'reset-not-allowed';
  const isAffected = (recipient: string, { protection, linksFiles, deliverTo, protectFor }: Copy) => {
    const isTarget =
      addressee === null || [recipient, protectFor ?? deliverTo].map(addressKey).includes(addressee);
    const affectsWebmail = resetsWebmail && (protection.encrypt === 'webmail' || linksFiles);
    const affectsPdf = resetsPdf && addressee === null && protection.encrypt === 'pdf';
    return isTarget && (affectsWebmail || affectsPdf);
  };
  return plans.map((plan) => {
    if (!plan.copies.some((copy) => isAffected(plan.recipient, copy))) return plan;
    const end = { kind: 'back-to-sender', failure, text: '' } as const;
    return { ...plan, copies: [], end, reasons: [...plan.reasons, reason(`failure.${failure}`)] };
  });
}

/** A recipient in the envelope that leaves: under which address reports name him, and whether his mail comes in again. */
import { addressKey } from '#domain/formats/address/address.ts';
import type { EnvelopeRecipient } from '#domain/formats/smtp/envelope.ts';
import type { ProtectedMail } from '#domain/mail/line.ts';
import { ownerOf } from '#domain/mail/report-domain.ts';
import type { LinePorts } from './line-ports.ts';

/** Whoever wrote to one of ours, who passes the mail on, does not learn from a report where to. */
export function asKnown(
  recipient: EnvelopeRecipient,
  mail: Pick<ProtectedMail, 'stranger' | 'visible'>,
  ports: Pick<LinePorts, 'settings'>,
): EnvelopeRecipient {
  if (!mail.stranger || mail.visible.has(addressKey(recipient.address))) return recipient;
  const { hostname } = ports.settings;
  return { ...recipient, knownAs: mail.stranger.wroteTo ?? `undisclosed-recipient@${hostname}` };
}

/** What the rules of one organisation let go to an address of another comes in again, and is decided by the rules there. */
export function withWay(
  recipient: EnvelopeRecipient,
  mail: ProtectedMail,
  decidedFor = '',
): EnvelopeRecipient {
  const { domainOwners, recipientFacts } = mail;
  const { address } = recipient;
  const owner = ownerOf(address, domainOwners);
  const isOther = owner !== null && owner !== recipientFacts.get(decidedFor)?.organisation;
  return isOther ? { ...recipient, comesBack: true } : recipient;
}

/** Finds the user who sent a message on its author's behalf (RFC 5322 §3.6.2), and who gets the author's notices too. Pure. */

import { addressKey, getDomain } from '#domain/formats/address/address.ts';
import { getHeaderAddresses } from './author-claim.ts';
import { canAutoReply } from './notices/notice.ts';
import type { ClassifiedMail } from './stages.ts';

/** Notices contain passwords, so the address must be in the author's domain, or be the internal envelope sender. */
export function findAssistant({ entity, facts }: Pick<ClassifiedMail, 'entity' | 'facts'>): string | null {
  const { author, sender, senderIsOurs } = facts;
  const [sentBy, extraSender] = getHeaderAddresses(entity.header, ['sender']);
  if (author === null || sentBy === undefined || extraSender !== undefined) return null;
  const key = addressKey(sentBy);
  if (key === addressKey(author) || !canAutoReply(sentBy, entity.header)) return null;
  const isEnvelopeSender = sender !== null && senderIsOurs && addressKey(sender) === key;
  return isEnvelopeSender || getDomain(key) === getDomain(addressKey(author)) ? sentBy : null;
}

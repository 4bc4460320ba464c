/** Looks up the letterhead of an email that the gateway writes, and the name of the user it is written for. */

import { getDomain } from '#domain/formats/address/address.ts';
import { type Letterhead, type Notice, toSafeDisplayName } from '#domain/partners/notices/notice-content.ts';
import { buildLetterhead } from '#domain/partners/pdf/template-letterhead.ts';
import { withScreenLogo } from '#node/partners/page-kit/branding.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { getRecentCorrespondence } from './recent-senders.ts';

export type LetterheadModels = Pick<ReadModels, 'users' | 'pdf' | 'notices'>;

/** Returns the letterhead of the sender's mail domain, or the recipient's if the gateway itself is the sender. */
export function findLetterhead(
  { users, pdf, notices }: LetterheadModels,
  { from, to, language }: Pick<Notice, 'from' | 'to' | 'language'>,
): Letterhead {
  const candidates = from.startsWith('MAILER-DAEMON@') ? [to, from] : [from];
  const address = candidates.find((candidate) => users.findDomain(candidate) !== null) ?? from;
  const organisation = users.findOrganisation(address);
  const domain = getDomain(address);
  const texts = notices.findTemplate(address, organisation);
  return buildLetterhead(withScreenLogo(pdf.getTemplate(domain, organisation)), texts, domain, language);
}

/** A user's name as the recipient knows it, or their address if no name is known. */
export const findSenderName = (
  { users }: Pick<ReadModels, 'users'>,
  address: string,
  recipient = '',
): string =>
  getRecentCorrespondence(address, recipient)?.fromName ??
  toSafeDisplayName(users.findEnrolled(address)?.name) ??
  address;

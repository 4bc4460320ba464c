/** What the gateways will want to know of a letter when its webmail server has something to say: who wrote it, and whether he wants to know. */

import { addressKey } from '#domain/formats/address/address.ts';
import { parseAddressList } from '#domain/formats/address/address-list.ts';
import { withAddress } from '#domain/formats/address/with-address.ts';
import { firstValue } from '#domain/formats/mime/header.ts';
import { mayBeAnswered } from '#domain/mail/notice.ts';
import type { LetterHeader } from '#domain/partners/webmail/letter.ts';
import type { AboutLetter } from '#node/partners/webmail/protocol/about-letter.ts';
import type { StampedMail } from './stamped-mail.ts';

export function aboutLetter(
  mail: StampedMail,
  { writer, subject, messageId, atMs }: LetterHeader,
  item: string,
  reader: string,
): AboutLetter {
  const isHidden = mail.plans.some(({ asks }) => asks?.hidesSubject);
  const receipt = receiptFor(mail, writer, reader);
  return { v: 1, item, sender: writer, subject: isHidden ? '' : subject, messageId, atMs, receipt };
}

function receiptFor(mail: StampedMail, writer: string, reader: string): AboutLetter['receipt'] {
  const { header } = mail.entity;
  const recipient = withAddress(mail.header.envelope.recipients, reader);
  // RFC 3834 §2: programs and lists are told nothing. RFC 3461 §4.1: NEVER.
  if (!mayBeAnswered(writer, header) || recipient?.notify?.includes('NEVER')) return 'never';
  // RFC 8098 §2.1: to nobody but who wrote it.
  const asked = parseAddressList(firstValue(header, 'disposition-notification-to') ?? '');
  const isAsked =
    asked.ok && asked.mailboxes.some(({ address }) => addressKey(address.text) === addressKey(writer));
  return isAsked ? 'asked' : 'by-policy';
}

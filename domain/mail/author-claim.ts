/** What a mail's header says of who wrote it and how it came here. */

import { addressListIn, parseFrom } from '#domain/formats/address/address-list.ts';
import { fieldsNamed, firstValue, type Header } from '#domain/formats/mime/header.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import type { Envelope } from '#domain/formats/smtp/envelope.ts';
import { type AuthorClaim, wasForwarded } from './author.ts';
import { hasCalendar } from './meeting-request.ts';
import { isAutomatic } from './notice.ts';

const ADDRESSED_TO_MAX = 100; // Enough to find the one of ours among them.

export function claimOf(entity: MimeEntity, { sender }: Pick<Envelope, 'sender'>): AuthorClaim {
  const { header } = entity;
  const from = parseFrom(header.fields);
  const [sentBy, ...more] = addressesIn(header, ['sender']);
  return {
    from: from.ok ? from.address.text : null,
    sentBy: more.length === 0 ? (sentBy ?? null) : null,
    ...(sentBy !== undefined && hasCalendar(entity) && { hasCalendar: true }),
    passedOn: wasForwarded(header),
    isBounce: sender === null && isBounce(entity),
    addressedTo: addressesIn(header, ['resent-from', 'to', 'cc']).slice(0, ADDRESSED_TO_MAX),
  };
}

/** Canonical; a field that cannot be read names nobody. */
export function addressesIn(header: Header, names: readonly string[]): string[] {
  return names.flatMap((name) =>
    fieldsNamed(header, name).flatMap((field) => {
      const list = addressListIn(field);
      return list.ok ? list.mailboxes.map(({ address }) => address.text) : [];
    }),
  );
}

/**
 * Tells the reports of mail systems from what people's programs send without an envelope sender: out-of-office replies
 * and read receipts (RFC 3834 §3.3, RFC 8098 §2). A report may quote a mail; a reply is as good as its writer's mail.
 * For a mail with the null reverse-path; what has no known form is a report, which is the careful side.
 */
export function isBounce(entity: MimeEntity): boolean {
  const { header, contentType, children } = entity;
  if (contentType.value === 'multipart/report') {
    const kind = contentType.parameters.get('report-type')?.toLowerCase();
    // RFC 6522 §3 demands the parameter; where it is lost, the second part says the same.
    return (kind ?? children[1]?.contentType.value.replace('message/', '')) !== 'disposition-notification';
  }
  if (children.some((part) => part.contentType.value === 'message/delivery-status')) return true;
  const from = parseFrom(header.fields);
  if (!from.ok || /^(?:mailer-daemon|postmaster)@/i.test(from.address.text)) return true;
  // Exim's reports are text that says `auto-replied`, too.
  if (firstValue(header, 'x-failed-recipients') !== null) return true;
  return !isAutomatic(header) && !isOldReply(entity);
}

/** Programs from before RFC 3834. */
function isOldReply({ header }: MimeEntity): boolean {
  if (/^auto_reply$/i.test(firstValue(header, 'precedence') ?? '')) return true;
  return header.fields.some(({ key }) => key === 'x-autoreply' || key === 'x-autorespond');
}

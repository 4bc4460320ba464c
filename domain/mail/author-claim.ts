/** Reads what a message's header claims about its author and how it got here. */

import { addressKey } from '#domain/formats/address/address.ts';
import { parseAddressField, parseFrom } from '#domain/formats/address/address-list.ts';
import { fieldsNamed, firstValue, type Header } from '#domain/formats/mime/header.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import type { Envelope } from '#domain/formats/smtp/envelope.ts';
import { type AuthorClaim, wasForwarded } from './author.ts';
import { isAutomatic } from './notices/notice.ts';
import { hasCalendar } from './structure/meeting-request.ts';

const ADDRESSED_TO_MAX = 100; // Enough to find the internal user among them.
const ADDRESS_CHARS_MAX = 254; // RFC 5321 §4.5.3.1.3

export function parseAuthorClaim(entity: MimeEntity, { sender }: Pick<Envelope, 'sender'>): AuthorClaim {
  const { header } = entity;
  const from = parseFrom(header.fields);
  const [sentBy, ...extraSenders] = getHeaderAddresses(header, ['sender']);
  return {
    from: from.ok ? from.address.text : null,
    sentBy: extraSenders.length === 0 ? (sentBy ?? null) : null,
    ...(sentBy !== undefined && hasCalendar(entity) && { hasCalendar: true }),
    isForwarded: wasForwarded(header),
    isBounce: sender === null && isBounce(entity),
    addressedTo: getHeaderAddresses(header, ['resent-from', 'to', 'cc']).slice(0, ADDRESSED_TO_MAX),
  };
}

/**
 * The From address that readers see, if it is not the author's. Thunderbird compares the signer with the first From
 * address, and ignores Sender.
 */
export function findMismatchedFrom(header: Header, author: string | null): string | null {
  const [field] = fieldsNamed(header, 'from');
  if (author === null || field === undefined) return null;
  const list = parseAddressField(field);
  const shown = list.ok
    ? list.mailboxes[0]?.address.text
    : field.value.split(/[\s<>(),;:"]/).find((word) => word.includes('@'));
  if (shown === undefined || addressKey(shown) === addressKey(author)) return null;
  return shown.slice(0, ADDRESS_CHARS_MAX);
}

/** Canonical addresses. A field that cannot be parsed contributes none. */
export function getHeaderAddresses(header: Header, names: readonly string[]): string[] {
  return names.flatMap((name) =>
    fieldsNamed(header, name).flatMap((field) => {
      const list = parseAddressField(field);
      return list.ok ? list.mailboxes.map(({ address }) => address.text) : [];
    }),
  );
}

/**
 * For a message with the null reverse-path: distinguishes delivery reports from the out-of-office replies and read
 * receipts that mail clients send (RFC 3834 §3.3, RFC 8098 §2). A report may quote another message, whereas a reply
 * counts as its author's own. To be safe, anything unrecognised is treated as a report.
 */
export function isBounce(entity: MimeEntity): boolean {
  const { header, contentType, children } = entity;
  if (contentType.value === 'multipart/report') {
    const kind = contentType.parameters.get('report-type')?.toLowerCase();
    // RFC 6522 §3 requires the parameter. If it is missing, the type of the second part gives the same information.
    return (kind ?? children[1]?.contentType.value.replace('message/', '')) !== 'disposition-notification';
  }
  if (children.some((part) => part.contentType.value === 'message/delivery-status')) return true;
  const from = parseFrom(header.fields);
  if (!from.ok || /^(?:mailer-daemon|postmaster)@/i.test(from.address.text)) return true;
  // Exim's reports are plain text and are also marked `auto-replied`.
  if (firstValue(header, 'x-failed-recipients') !== null) return true;
  return !isAutomatic(header) && !isLegacyAutoReply(entity);
}

/** Recognises automatic replies from software that predates RFC 3834. */
export function isLegacyAutoReply({ header }: MimeEntity): boolean {
  if (/^auto_reply$/i.test(firstValue(header, 'precedence') ?? '')) return true;
  return header.fields.some(({ key }) => key === 'x-autoreply' || key === 'x-autorespond');
}

/**
 * Tells the reports of mail systems from what people's programs send without an envelope sender: out-of-office replies
 * and read receipts (RFC 3834 §3.3, RFC 8098 §2). A report may quote a mail; a reply is as good as its writer's mail.
 */

import { parseFrom } from '#domain/formats/address/address-list.ts';
import { firstValue } from '#domain/formats/mime/header.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { isAutomatic } from './notice.ts';

/** For a mail with the null reverse-path; what has no known form is a report, which is the careful side. */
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

/** Rebuilds the header of a forwarded Outlook message from its properties. */
import { Buffer } from 'node:buffer';
import {
  formatHeaderDate,
  namedAddressField,
  structuredField,
  textField,
} from '#domain/formats/mime/header.ts';
import { sanitizeLine } from '#domain/formats/mime/subject.ts';
import type { OutlookMessage, OutlookRecipient } from './outlook-message.ts';

/** [MS-OXPROPS] */
const PROPERTY = {
  submitted: 0x0039,
  received: 0x0e06,
  messageId: 0x1035,
  authorName: 0x0042,
  authorAddress: 0x0065,
  authorSmtp: 0x5d02,
  senderName: 0x0c1a,
  senderAddress: 0x0c1f,
  senderSmtp: 0x5d01,
} as const;

export const findAuthorAddress = ({ properties }: OutlookMessage): string | undefined =>
  [PROPERTY.authorSmtp, PROPERTY.authorAddress, PROPERTY.senderSmtp, PROPERTY.senderAddress]
    .map((id) => properties.text(id))
    .find((address) => address.includes('@'));

export function buildOutlookHeader(message: OutlookMessage): Uint8Array {
  const { properties, recipients } = message;
  const authorName = properties.text(PROPERTY.authorName) || properties.text(PROPERTY.senderName);
  const sentMs = properties.timeMs(PROPERTY.submitted) ?? properties.timeMs(PROPERTY.received);
  const messageId = properties.text(PROPERTY.messageId);
  return Buffer.concat([
    ...mailboxField('From', authorName, findAuthorAddress(message) ?? ''),
    ...recipientsField('To', 'to', recipients),
    ...recipientsField('Cc', 'cc', recipients),
    textField('Subject', sanitizeLine(message.subject)),
    ...(sentMs === null ? [] : [structuredField('Date', formatHeaderDate(sentMs))]),
    ...(/^<[\x21-\x7e]{1,500}>$/.test(messageId) ? [structuredField('Message-ID', messageId)] : []),
    structuredField('MIME-Version', '1.0'),
  ]);
}

function recipientsField(
  name: string,
  role: OutlookRecipient['role'],
  recipients: readonly OutlookRecipient[],
): Uint8Array[] {
  const matching = recipients.filter((recipient) => recipient.role === role);
  return matching.length === 0 ? [] : [addressesField(name, matching)];
}

function mailboxField(name: string, displayName: string, address: string): Uint8Array[] {
  return displayName === '' && address === '' ? [] : [addressesField(name, [{ name: displayName, address }])];
}

/** A name without an Internet address is written as an empty group (RFC 6854). */
function addressesField(
  field: string,
  mailboxes: readonly { readonly name: string; readonly address: string }[],
): Uint8Array {
  const formatted = mailboxes.map(({ name, address }) => {
    const isUsable = /^[\x21-\x7e]{1,64}@[\x21-\x7e]{1,255}$/.test(address) && !/[<>,;"\\]/.test(address);
    if (name === '' && isUsable) return address;
    // Writes a dummy field and cuts out its display name, to get the same quoting and encoding as in any other field.
    const sampleField = Buffer.from(namedAddressField('X', sanitizeLine(name), 'x')).toString('latin1');
    const phrase = sampleField.replace(/\r\n/g, '').slice('X:'.length, -' <x>'.length).trim();
    return isUsable ? `${phrase} <${address}>` : `${phrase}:;`;
  });
  return structuredField(field, formatted.join(', '));
}

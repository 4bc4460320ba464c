/** Anyone can resend a signed ciphertext under the signer's name, and have replies sent to an address of their own. */

import { addressKey } from '#domain/formats/address/address.ts';
import { parseAddressField } from '#domain/formats/address/address-list.ts';
import type { Header } from '#domain/formats/mime/header.ts';

/** Thunderbird and Mutt prefer Mail-Reply-To. A field that cannot be parsed may still work in a mail client. */
export function redirectsReplies({ fields }: Header, from: string | null): boolean {
  return fields.some((field) => {
    if ((field.key !== 'reply-to' && field.key !== 'mail-reply-to') || field.value.trim() === '')
      return false;
    const list = parseAddressField(field);
    return (
      !list.ok || list.mailboxes.some(({ address }) => addressKey(address.text) !== addressKey(from ?? ''))
    );
  });
}

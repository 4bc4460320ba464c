/** The names under which notices address the sender and a recipient of a message. */

import { addressKey } from '#domain/formats/address/address.ts';
import { parseAddressField } from '#domain/formats/address/address-list.ts';
import type { ParsedMail } from '#domain/mail/stages.ts';
import { toSafeDisplayName } from '#domain/partners/notices/notice-content.ts';

/** The display names that the message's header gives its sender and one recipient. */
export function findDisplayNames(
  { entity: { header } }: Pick<ParsedMail, 'entity'>,
  sender: string,
  recipient: string,
): { readonly fromName: string | undefined; readonly toName: string | undefined } {
  const findName = (keys: readonly string[], address: string): string | undefined =>
    toSafeDisplayName(
      header.fields
        .filter(({ key }) => keys.includes(key))
        .map(parseAddressField)
        .flatMap((list) => (list.ok ? list.mailboxes : []))
        .find((mailbox) => addressKey(mailbox.address.text) === addressKey(address))?.name,
    );
  return { fromName: findName(['from'], sender), toName: findName(['to', 'cc'], recipient) };
}

/**
 * Keeps a letter as a gateway gives it. While it was on its way its reader's account may have been closed and opened anew, with another
 * key: nobody can read it then, and its sender is told, as of those that lay in the mailbox at that time.
 */
import type { Delivery } from '#node/partners/webmail/protocol/delivery.ts';
import { isOf, keyMark } from '#node/partners/webmail/store/mailbox-rows.ts';
import type { MailboxStore } from '#node/partners/webmail/store/mailbox-store.ts';

export async function keepLetter(
  store: MailboxStore,
  { mailbox, publicKey }: Delivery['record'],
  item: NonNullable<Delivery['item']>,
  content: AsyncIterable<Uint8Array>,
): Promise<void> {
  await store.keepItem(mailbox, { ...item, version: 1, sealedTo: keyMark(publicKey) }, content);
  const owner = await store.mailbox(mailbox);
  const kept = await store.item(mailbox, item.name);
  if (owner && kept && !isOf(owner, kept)) await store.dropUnreadable(mailbox, kept);
}

/** Chooses among the mailboxes of an address, which usually has one but can have several (ADR 0026). */

import { setTimeout as sleep } from 'node:timers/promises';
import type { CodeMessage } from './protocol/sign-in-requests.ts';
import {
  type ItemRow,
  isAccessibleWith,
  isOpen,
  isReadableBy,
  isUnread,
  type MailboxRow,
  removalReason,
} from './store/mailbox-rows.ts';
import type { MailboxStore } from './store/mailbox-store.ts';
import { getSecondFactor } from './store/owner-row.ts';

type Store = Pick<MailboxStore, 'findMailboxes' | 'listItems' | 'getItem' | 'openPerAddressMax'>;

/** Longer than reading a large mailbox takes, so that the time does not reveal whether there is one. */
const UNIFORM_LOOKUP_MS = 200;

const mailboxName = ({ record }: MailboxRow): string => record.mailbox;

/**
 * The open mailboxes of the address with this digest. The list is padded with nulls to the same length for every
 * address, so that the time that a wrong password takes does not reveal which addresses have several.
 *
 * One password may open several mailboxes. The one with the linked message comes first, then the one with the newest
 * unread message, then the one with the newest message.
 */
export async function orderMailboxesForSignIn(
  store: Store,
  digest: string,
  linkedItem: string,
): Promise<(string | null)[]> {
  const names = (await store.findMailboxes(digest)).filter(isOpen).map(mailboxName);
  const padding = Array<null>(Math.max(0, store.openPerAddressMax - names.length)).fill(null);
  if (names.length < 2) return [...names, ...padding];
  const ranked = await Promise.all(
    names.map(async (name) => {
      const messages = (await store.listItems(name)).filter((item) => item.name.startsWith('m.'));
      const newestTimestamp = (items: typeof messages): number =>
        items.reduce((latestMs, { atMs }) => Math.max(latestMs, atMs), 0);
      const isLinked = messages.some((item) => item.name === linkedItem);
      return {
        name,
        linkRank: Number(isLinked),
        newestUnreadAtMs: newestTimestamp(messages.filter(isUnread)),
        newestAtMs: newestTimestamp(messages),
      };
    }),
  );
  ranked.sort(
    (a, b) =>
      b.linkRank - a.linkRank || b.newestUnreadAtMs - a.newestUnreadAtMs || b.newestAtMs - a.newestAtMs,
  );
  return [...ranked.map(({ name }) => name), ...padding];
}

/**
 * A message that an emailed code opens, for the address with this digest: the newest unread one, or else the newest.
 * With two-factor authentication, a sign-in starts with the password, so there is none.
 */
export async function findCodeMessage(
  store: Pick<Store, 'findMailboxes' | 'listItems'>,
  digest: string,
): Promise<CodeMessage | null> {
  const uniformTime = sleep(UNIFORM_LOOKUP_MS);
  const candidates: { readonly row: ItemRow; readonly message: CodeMessage }[] = [];
  for (const mailbox of await store.findMailboxes(digest)) {
    if (!isOpen(mailbox) || getSecondFactor(mailbox.owner, mailbox.record.publicKey) !== null) continue;
    for (const row of await store.listItems(mailboxName(mailbox))) {
      const card = row.link?.card;
      const isAvailable =
        row.goneAtMs === undefined && removalReason(row) === null && isReadableBy(mailbox, row);
      if (card && isAvailable && isAccessibleWith(row, ['email']))
        candidates.push({ row, message: { mailbox: mailboxName(mailbox), item: row.name, card } });
    }
  }
  candidates.sort((a, b) => Number(isUnread(b.row)) - Number(isUnread(a.row)) || b.row.atMs - a.row.atMs);
  await uniformTime;
  return candidates[0]?.message ?? null;
}

/** The other open mailbox of the same address that has this message, or null if there is none or `mailbox` has it. */
export async function findOtherMailboxWithItem(
  store: Pick<Store, 'findMailboxes' | 'getItem'>,
  mailbox: string,
  item: string,
): Promise<string | null> {
  // The tombstone of an early recall has no size.
  const hasItem = async (name: string): Promise<boolean> =>
    Boolean((await store.getItem(name, item))?.sizeBytes);
  if (await hasItem(mailbox)) return null;
  for (const name of (await store.findMailboxes(mailbox)).filter(isOpen).map(mailboxName))
    if (await hasItem(name)) return name;
  return null;
}

/**
 * What a partner was told by mail about the mailbox, where that is not to be too often: announcements of several letters together,
 * and that unread ones will go. Of several gateways one tells it, once.
 *
 * Stream `webmail-news/<address>`; without an event where the policy has each letter announced at once.
 */
import { addressKey } from '#domain/formats/address/address.ts';
import { accept, type Decider, type Instant } from '#domain/kernel/decider.ts';

export const mailboxNotificationsStream = (address: string): string => `webmail-news/${addressKey(address)}`;

interface Notification {
  readonly what: 'letters' | 'ending';
  /** The letter that it is about, or the first of them. */
  readonly item: string;
  /** The gateway that tells it. */
  readonly node: string;
  readonly at: Instant;
}

export type NotificationCommand = { readonly type: 'TellPartner'; readonly everyMs: number } & Notification;
export type NotificationEvent = { readonly type: 'WebmailPartnerTold' } & Notification;
export type MailboxNotifications = Readonly<
  Partial<Record<Notification['what'], Omit<Notification, 'what'>>>
>;

export const mailboxNotificationsDecider: Decider<
  NotificationCommand,
  NotificationEvent,
  MailboxNotifications,
  never
> = {
  zero: {},
  decide({ what, item, node, everyMs, at }, notifications) {
    const last = notifications[what];
    if (last && (last.item === item || at < last.at + everyMs)) return accept();
    return accept({ type: 'WebmailPartnerTold', what, item, node, at });
  },
  evolve: (notifications, { what, item, node, at }) => ({ ...notifications, [what]: { item, node, at } }),
  schemas: { WebmailPartnerTold: 1 },
};

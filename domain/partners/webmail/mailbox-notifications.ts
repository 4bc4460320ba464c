/**
 * Rate-limits notifications about a mailbox: combined announcements of new messages, and expiry warnings. In a cluster,
 * exactly one gateway sends each notification.
 *
 * Stream `webmail-news/<address>`, with the account's suffix. Nothing is recorded if the policy announces every message immediately.
 */
import { addressKey } from '#domain/formats/address/address.ts';
import { accept, type Decider, type Instant } from '#domain/kernel/decider.ts';

export const mailboxNotificationsStream = (address: string, suffix: string): string =>
  `webmail-news/${addressKey(address)}${suffix && `/${suffix}`}`;

interface Notification {
  /** `letters`: new messages are waiting. `ending`: an unread message expires soon. */
  readonly what: 'letters' | 'ending';
  /** The message concerned, or the first of several. */
  readonly item: string;
  /** The gateway that sends the notification. */
  readonly node: string;
  readonly at: Instant;
}

/** Records a notification to the mailbox's owner. `minIntervalMs` is the minimum interval between two of a kind. */
export type NotificationCommand = {
  readonly type: 'NotifyRecipient';
  readonly minIntervalMs: number;
} & Notification;
export type NotificationEvent = { readonly type: 'WebmailPartnerTold' } & Notification;
export type MailboxNotifications = Readonly<
  Partial<Record<Notification['what'], Omit<Notification, 'what'>>>
>;

export const mailboxNotificationsDecider: Decider<
  NotificationCommand,
  NotificationEvent,
  MailboxNotifications
> = {
  initialState: {},
  decide({ what, item, node, minIntervalMs, at }, notifications) {
    const last = notifications[what];
    if (last && (last.item === item || at < last.at + minIntervalMs)) return accept();
    return accept({ type: 'WebmailPartnerTold', what, item, node, at });
  },
  evolve: (notifications, { what, item, node, at }) => ({ ...notifications, [what]: { item, node, at } }),
  schemas: { WebmailPartnerTold: 1 }, // "Told" means notified (legacy name).
};

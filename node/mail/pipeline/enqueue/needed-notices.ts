/** Collects, for the trace, the notices without which a recipient cannot open the message. */

import type { OutgoingMail, ProtectedMail } from '#domain/mail/stages.ts';
import type { OutgoingCopy } from '#node/mail/dkim/outgoing-copy.ts';
import type { QueuedNotice, RecipientReport } from '#node/mail/pipeline/contracts/report.ts';
import type { EntriesByCopy } from './follow-ups.ts';

export class NeededNotices {
  readonly #byRecipient = new Map<string, QueuedNotice[]>();
  readonly #earlier: ProtectedMail['earlierNotices'];

  /** `noticeEntries` begins with the queue entries of the message's notices, in the same order. */
  constructor(
    { notices, earlierNotices }: ProtectedMail,
    copyEntries: EntriesByCopy,
    noticeEntries: readonly OutgoingCopy[],
  ) {
    this.#earlier = earlierNotices;
    for (const [outgoing, [entry]] of copyEntries)
      if (outgoing.mailbox) this.#addNotification(outgoing, entry?.followedBy?.[0]);
    for (const [i, { to, passwordRecipients = [] }] of notices.entries())
      this.#add(passwordRecipients, [{ purpose: 'password', queueId: noticeEntries[i]!.header.queueId, to }]);
  }

  forRecipient(recipient: string): Pick<RecipientReport, 'notices' | 'earlierNotices'> {
    return { notices: this.#byRecipient.get(recipient), earlierNotices: this.#earlier?.get(recipient) };
  }

  /** `followUp` is the first entry that follows the webmail copy: its notification, if it has one. */
  #addNotification({ mailbox, originalRecipients }: OutgoingMail, followUp: OutgoingCopy | undefined): void {
    const to = mailbox?.notification?.to;
    const notices: QueuedNotice[] =
      to && followUp ? [{ purpose: 'notification', queueId: followUp.header.queueId, to }] : [];
    this.#add(originalRecipients, notices);
  }

  #add(recipients: readonly string[], notices: readonly QueuedNotice[]): void {
    for (const recipient of recipients)
      this.#byRecipient.set(recipient, [...(this.#byRecipient.get(recipient) ?? []), ...notices]);
  }
}

/** Collects, for the trace, the notices without which a recipient cannot open the message. */

import type { OutgoingMail, OutgoingNotice, ProtectedMail } from '#domain/mail/stages.ts';
import type { OutgoingCopy } from '#node/mail/dkim/outgoing-copy.ts';
import type { QueuedNotice, RecipientReport } from '../contracts/report.ts';

export class NeededNotices {
  readonly #byRecipient = new Map<string, QueuedNotice[]>();
  readonly #earlier: ProtectedMail['earlierNotices'];

  constructor(earlier: ProtectedMail['earlierNotices']) {
    this.#earlier = earlier;
  }

  /** `followUp` is the first entry that follows the webmail copy: its notification, if it has one. */
  addNotification({ mailbox, originalRecipients }: OutgoingMail, followUp: OutgoingCopy | undefined): void {
    const to = mailbox?.notification?.to;
    const notices: QueuedNotice[] =
      to && followUp ? [{ purpose: 'notification', queueId: followUp.header.queueId, to }] : [];
    this.#add(originalRecipients, notices);
  }

  /** `entries` are the queue entries of `notices`, in the same order. */
  addPasswords(notices: readonly OutgoingNotice[], entries: readonly OutgoingCopy[]): void {
    for (const [i, { to, passwordRecipients = [] }] of notices.entries())
      this.#add(passwordRecipients, [{ purpose: 'password', queueId: entries[i]!.header.queueId, to }]);
  }

  forRecipient(recipient: string): Pick<RecipientReport, 'notices' | 'earlierNotices'> {
    const notices = this.#byRecipient.get(recipient);
    const earlierNotices = this.#earlier?.get(recipient);
    return { ...(notices && { notices }), ...(earlierNotices && { earlierNotices }) };
  }

  #add(recipients: readonly string[], notices: readonly QueuedNotice[]): void {
    for (const recipient of recipients)
      this.#byRecipient.set(recipient, [...(this.#byRecipient.get(recipient) ?? []), ...notices]);
  }
}

/**
 * What operators do by hand with mails that wait: in the queue, or held. Who and why stand in the event's own fields.
 *
 * Streams `mail/<spoolId>`, and `mail/to-<domain>`. It has no state: whether the mail is still there is known to its folder alone.
 */
import { accept, type Decider, type Instant } from '#domain/kernel/decider.ts';

export const mailStream = (spoolId: string): string => `mail/${spoolId}`;
/** Of what is done with all waiting mails for a domain. */
export const domainQueueStream = (domain: string): string => `mail/to-${domain}`;

const RECIPIENTS_MAX = 100; // Of a mail to thousands the log does not keep all for ever.

/** The mail, or its part for some recipients. */
interface Acted {
  /** Its id in the queue, or among the held ones. */
  readonly part: string;
  /** null: none, or not known, as before a first attempt. */
  readonly sender: string | null;
  readonly recipients: readonly string[];
  readonly at: Instant;
}

export type MailAct =
  | ({ readonly type: 'QueuedMailRetried' } & Acted)
  /** It stays in the queue and is not tried until somebody lets it go on. */
  | ({ readonly type: 'QueuedMailStopped' } & Acted)
  | ({ readonly type: 'QueuedMailDeleted' } & Acted)
  /** Given up by hand: its sender gets a report. */
  | ({ readonly type: 'QueuedMailReturned' } & Acted)
  /** `pastRule`: the rule that held it, which is not asked again for it; null: it is decided anew by all of them. */
  | ({ readonly type: 'HeldMailReleased'; readonly pastRule: string | null } & Acted)
  /** To its sender, who gets a report. */
  | ({ readonly type: 'HeldMailReturned' } & Acted)
  | ({ readonly type: 'HeldMailDropped' } & Acted);

/** The same with all that waited for somebody in a domain. */
export interface DomainQueueActed {
  readonly type: 'DomainQueueActed';
  readonly act: 'retry' | 'stop' | 'resume' | 'remove' | 'giveBack';
  /** `example.org`, or `.example.org` with all below it. */
  readonly domain: string;
  /** How many waited on the gateway where it was asked for. */
  readonly mails: number;
  readonly at: Instant;
}

export interface RecordAct {
  readonly type: 'RecordAct';
  readonly act: MailAct | DomainQueueActed;
}

export const mailActsDecider: Decider<RecordAct, MailAct | DomainQueueActed, null, never> = {
  zero: null,
  decide: ({ act }) =>
    accept(
      act.type === 'DomainQueueActed' ? act : { ...act, recipients: act.recipients.slice(0, RECIPIENTS_MAX) },
    ),
  evolve: () => null,
  schemas: {
    QueuedMailRetried: 1,
    QueuedMailStopped: 1,
    QueuedMailDeleted: 1,
    QueuedMailReturned: 1,
    DomainQueueActed: 1,
    HeldMailReleased: 1,
    HeldMailReturned: 1,
    HeldMailDropped: 1,
  },
};

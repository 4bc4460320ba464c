/**
 * Records administrators' manual actions on queued and quarantined messages. The actor and reason are in the event's
 * metadata.
 *
 * In stored names, "held" means quarantined.
 *
 * Streams `mail/<spoolId>` and `mail/to-<domain>`. The decider has no state: only the directory on disk shows whether a
 * message still exists.
 */
import { accept, type Decider, type Instant, type Timed } from '#domain/kernel/decider.ts';
import { type ApiAction, isRemoval, parseAction, RELEASED_SPELLINGS } from './action-spellings.ts';

export const messageStream = (spoolId: string): string => `mail/${spoolId}`;
/** The stream for actions on all queued messages for a domain. */
export const domainQueueStream = (domain: string): string => `mail/to-${domain}`;

const RECIPIENTS_MAX = 100; // Keeps thousands of recipients out of the permanent event log.

/** The message, or the part of it that is for some of its recipients. */
interface ActionTarget {
  /** Its ID in the queue or the quarantine. */
  readonly part: string;
  /** Null if there is no sender or it is not known yet, as before the first delivery attempt. */
  readonly sender: string | null;
  readonly recipients: readonly string[];
  readonly at: Instant;
}

export type MessageActed =
  | ({ readonly type: 'QueuedMailRetried' } & ActionTarget)
  /** The message is put on hold: it stays in the queue but is not retried until it is resumed. */
  | ({ readonly type: 'QueuedMailStopped' } & ActionTarget)
  | ({ readonly type: 'QueuedMailDeleted' } & ActionTarget)
  /** Bounced manually: the sender gets a report. */
  | ({ readonly type: 'QueuedMailReturned' } & ActionTarget)
  /** `pastRule` is the rule that quarantined the message and is now skipped. If it is null, all rules are evaluated again. */
  | ({ readonly type: 'HeldMailReleased'; readonly pastRule: string | null } & ActionTarget)
  /** Bounced: the sender gets a report. */
  | ({ readonly type: 'HeldMailReturned' } & ActionTarget)
  /** Recorded before the message is opened. `protect` shows its content only for such an event. */
  | ({ readonly type: 'HeldMailPreviewed' } & ActionTarget)
  | ({ readonly type: 'HeldMailDropped' } & ActionTarget);

/** The actions after which a message must not be delivered. */
export const REMOVAL_KINDS: readonly string[] = RELEASED_SPELLINGS.flatMap((row) =>
  'event' in row && isRemoval(row.action) ? [row.event] : [],
);

/** Whether the action may concern more recipients than it names. */
export const mayOmitRecipients = ({ recipients }: MessageActed): boolean =>
  recipients.length >= RECIPIENTS_MAX;

/** The actions that can put messages on hold or release them. */
export const HOLD_KINDS: readonly string[] = [
  'QueuedMailStopped',
  'QueuedMailRetried',
  'HeldMailReleased',
  'DomainQueueActed',
] satisfies (MessageActed | DomainQueueActed)['type'][];

/** An action on all queued messages for recipients in a domain. */
export type DomainQueueActed = Timed<{
  type: 'DomainQueueActed';
  act: ApiAction<'queue'>;
  /** `example.org`, or `.example.org` to include subdomains. */
  domain: string;
  /** The number of messages that were queued on the gateway that received the request. */
  mails: number;
}>;

/** An action's effect on holds, for one part of a message or for all messages to a domain. It contains no email addresses. */
export type HoldChange =
  | { readonly effect: 'hold' | 'release'; readonly part: string }
  | { readonly effect: 'hold' | 'release' | 'remove'; readonly domain: string; readonly at: Instant };

/** Takes an event of `HOLD_KINDS`. Retrying a domain skips its messages on hold, so that gives null. */
export function toHoldChange(event: MessageActed | DomainQueueActed): HoldChange | null {
  if (event.type !== 'DomainQueueActed')
    return { effect: event.type === 'QueuedMailStopped' ? 'hold' : 'release', part: event.part };
  const { action } = parseAction('api', event.act);
  if (action === 'retry') return null;
  return { effect: isRemoval(action) ? 'remove' : action, domain: event.domain, at: event.at };
}

export interface RecordAction {
  readonly type: 'RecordAction';
  readonly action: MessageActed | DomainQueueActed;
}

export const messageActionsDecider: Decider<RecordAction, MessageActed | DomainQueueActed, null> = {
  initialState: null,
  decide: ({ action }) =>
    accept(
      action.type === 'DomainQueueActed'
        ? action
        : { ...action, recipients: action.recipients.slice(0, RECIPIENTS_MAX) },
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
    HeldMailPreviewed: 1,
    HeldMailDropped: 1,
  },
};

/**
 * The status of one webmail message, as reported to its sender: read, expired unread, or recalled. In a cluster, the
 * gateway that recorded a status sends its notification, including any retries.
 *
 * Stream `webmail-letter/<item name>`; stored names call a message a "letter". A recall succeeds once every webmail server has
 * confirmed that it never showed the message.
 */
import { accept, type Decider, type Timed } from '#domain/kernel/decider.ts';

export const messageStatusStream = (item: string): string => `webmail-letter/${item}`;

/** `unread`: withdrawn before it was read. `gone`: it had already expired unread, or the recipient deleted it. */
export type RecallFinding = 'unread' | 'read' | 'gone';

/** `ended`: the message was never read before it expired or the recipient closed the mailbox. */
export type SenderNotification = 'read' | 'ended';

interface RecallFacts {
  readonly recipient: string;
  /** Who is notified of the result. */
  readonly sender: string;
  /** The webmail servers that must confirm. */
  readonly servers: readonly string[];
  readonly by: 'operator' | 'sender';
}

export type MessageStatusCommand = Timed<
  | ({ type: 'TakeLetterBack' } & RecallFacts)
  | { type: 'AnswerForLetter'; server: string; found: RecallFinding; node: string }
  | { type: 'TellOfLetter'; what: SenderNotification; node: string }
>;

export type MessageStatusEvent = Timed<
  | ({ type: 'WebmailLetterRecalled' } & RecallFacts)
  | { type: 'WebmailRecallAnswered'; server: string; found: RecallFinding; node: string }
  | { type: 'WebmailSenderTold'; what: SenderNotification; node: string }
>;

export interface Recall extends RecallFacts {
  readonly found: Readonly<Record<string, RecallFinding>>;
  /** Null until the servers have responded. */
  readonly end: RecallFinding | null;
  /** The gateway that notifies the sender. */
  readonly node: string;
}

export interface MessageStatus {
  readonly recall: Recall | null;
  /** The gateway that sends each notification. */
  readonly notifiedBy: Readonly<Partial<Record<SenderNotification, string>>>;
}

export const messageStatusDecider: Decider<MessageStatusCommand, MessageStatusEvent, MessageStatus> = {
  zero: { recall: null, notifiedBy: {} },
  schemas: { WebmailLetterRecalled: 1, WebmailRecallAnswered: 1, WebmailSenderTold: 1 }, // legacy name

  decide(command, { recall, notifiedBy }) {
    const { at } = command;
    switch (command.type) {
      case 'TakeLetterBack': {
        if (recall) return accept();
        const { recipient, sender, servers, by } = command;
        return accept({ type: 'WebmailLetterRecalled', recipient, sender, servers, by, at });
      }
      case 'AnswerForLetter': {
        const { server, found, node } = command;
        if (!recall || recall.end !== null || recall.found[server]) return accept();
        return accept({ type: 'WebmailRecallAnswered', server, found, node, at });
      }
      case 'TellOfLetter': {
        const { what, node } = command;
        return notifiedBy[what] === undefined
          ? accept({ type: 'WebmailSenderTold', what, node, at })
          : accept();
      }
    }
  },

  evolve(before, event) {
    switch (event.type) {
      case 'WebmailLetterRecalled': {
        const { recipient, sender, servers, by } = event;
        return { ...before, recall: { recipient, sender, servers, by, found: {}, end: null, node: '' } };
      }
      case 'WebmailRecallAnswered': {
        if (!before.recall) return before;
        const { server, node } = event;
        const found = { ...before.recall.found, [server]: event.found };
        return {
          ...before,
          recall: { ...before.recall, found, end: endOf(before.recall.servers, found), node },
        };
      }
      case 'WebmailSenderTold':
        return { ...before, notifiedBy: { ...before.notifiedBy, [event.what]: event.node } };
    }
  },
};

/** A message that was read on any server counts as read. */
function endOf(
  servers: readonly string[],
  found: Readonly<Record<string, RecallFinding>>,
): RecallFinding | null {
  const all = servers.map((server) => found[server]);
  if (all.includes('read')) return 'read';
  if (all.some((one) => one === undefined)) return null;
  return all.includes('unread') ? 'unread' : 'gone';
}

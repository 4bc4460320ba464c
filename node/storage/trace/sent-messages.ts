/** The calls with which `protect` asks `web` what became of a user's message, according to the traces of all gateways. */

import type { DeliveryStatus, WaitCause } from '#domain/mail/notices/delivery-status.ts';
import type { OnlinePart } from '#domain/partners/webmail/message-status.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { createIpcClient } from '#node/platform/ipc/client.ts';
import type { Call } from '#node/platform/ipc/port.ts';
import type { BrowserMessages } from './browser-messages.ts';

/** What the trace records about a copy in webmail, so that it can be recalled. */
export interface WebmailCopyTrace {
  /** The copy's name in the mailbox. If absent, it has the number in the queue id. */
  readonly item?: string | undefined;
  /** The mailbox's name on the webmail servers. */
  readonly mailbox: string;
  /** `files`: the recipient got an email with a link to the attachments. `pdf`: they got the message as a PDF. */
  readonly part?: OnlinePart | undefined;
  readonly expiresAtMs: number | null;
  /** The user who wrote the message. */
  readonly author: string;
  /** A keyed digest of the author and the subject, by which a recall from Outlook names the message. */
  readonly topic: string;
}

/** Traces of earlier versions have only `item` and `address`. */
export interface OnlineCopy extends Partial<WebmailCopyTrace> {
  /** The message's item id on the webmail servers. */
  readonly item: string;
  /** The owner of the mailbox. */
  readonly address: string;
}

export interface SentRecipient {
  readonly address: string;
  /** `waiting`: in the quarantine, for example until the recipient has chosen a password. */
  readonly status: 'sent' | 'waiting' | 'not-sent';
  /** Absent without a trace. */
  readonly delivery?: DeliveryStatus;
  readonly waitCause?: WaitCause | undefined;
  /** The `topic` of a copy that waits for its sender's answer. */
  readonly waitingTopic?: string | undefined;
  readonly hasUnverifiedBounce?: true | undefined;
  readonly copies: readonly OnlineCopy[];
  readonly readAtMs: number | null;
  /** The message expired unread, or the recipient closed the mailbox. */
  readonly isDeleted: boolean;
  /** The notification has bounced or was deleted, so the recipient does not know of the message. */
  readonly isUnannounced?: true;
  /** It has been removed unread from webmail. */
  readonly isRecalled?: true;
}

export interface SentMessage {
  readonly spoolId: string;
  readonly atMs: number;
  readonly recipients: readonly SentRecipient[];
}

export interface TopicQuery {
  readonly topic: string;
  readonly recipient: string;
  /** When the recall arrived. */
  readonly atMs: number;
}

export interface LatestQuery {
  /** The spool id of the request, which is itself a message from `sender` to `recipient`. */
  readonly requestId: string;
  readonly author: string;
  /** The envelope sender. */
  readonly sender: string;
  readonly recipient: string;
  /** Null if any subject will do. */
  readonly topic: string | null;
  /** When the request arrived. */
  readonly atMs: number;
}

type NoticeProgress = 'untried' | 'delivered' | 'undelivered';

/** A message without a trace is null. All reject with `unavailable` while `web` is not running. */
export interface SentMessages {
  byId(spoolId: string): Promise<SentMessage | null>;
  /** The latest message with this topic that is in webmail or waits for its sender. */
  byTopic(query: TopicQuery): Promise<SentMessage | null>;
  /** The message that a request by subject command means. Also rejects with `unavailable` while that cannot be told yet. */
  latest(query: LatestQuery): Promise<SentMessage | null>;
  /** For a notice with a trace of its own (notice-trace.ts). */
  noticeProgress(traceId: string): Promise<NoticeProgress>;
}

export interface SentMessagesPort extends BrowserMessages {
  sentById(request: { spoolId: string }): SentMessage | null;
  noticeProgress(request: { traceId: string }): NoticeProgress;
  sentByTopic(query: TopicQuery): SentMessage | null;
  latestSent(query: LatestQuery): SentMessage | null;
}

export function createSentMessagesClient(layout: Layout): SentMessages & BrowserMessages & { close(): void } {
  const ipc = createIpcClient<SentMessagesPort>(layout.deliveriesSocket);
  const call: Call<SentMessagesPort> = (method, request) =>
    ipc.call(method, request).catch((cause: Error) => {
      throw Object.assign(new Error('the message traces are unavailable', { cause }), {
        code: 'unavailable',
      });
    });
  return {
    byId: (spoolId) => call('sentById', { spoolId }),
    byTopic: (query) => call('sentByTopic', query),
    latest: (query) => call('latestSent', query),
    noticeProgress: (traceId) => call('noticeProgress', { traceId }),
    writtenBy: (query) => call('writtenBy', query),
    listFailures: (query) => call('listFailures', query),
    close: () => ipc.close(),
  };
}

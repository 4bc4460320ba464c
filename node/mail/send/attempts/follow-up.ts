/** Queues what follows a mail once it is there, as the word to the owner of a mailbox that it has arrived. */

import type { ProgressClient } from '#node/cluster/shadow/progress-client.ts';
import type { DeliveryResult } from '#node/mail/smtp-client/delivery-result.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { FollowingMail } from '#node/storage/queue/queue-header.ts';
import { QueueWriteError } from '#node/storage/queue/queue-writer.ts';
import type { Attempt } from './attempt.ts';

export interface FollowPorts {
  /** Durable when it resolves. Rejects with `QueueWriteError`. */
  readonly follow: (mails: readonly FollowingMail[]) => Promise<void>;
  /** For the copy on another gateway. */
  readonly news: Pick<ProgressClient, 'notify'>;
  readonly now: () => number;
  readonly log: Log;
}

/** False: it was taken, and what follows it cannot be queued now; it is given there again. */
export async function queueFollowUps(
  { follow, news, now, log }: FollowPorts,
  { header }: Attempt,
  results: readonly DeliveryResult[],
): Promise<boolean> {
  const { then } = header;
  if (!then || !results.some(({ outcome }) => outcome === 'accepted')) return true;
  try {
    // Its own time begins now: the mail before it may have waited for days.
    await follow(then.map(({ header, mail }) => ({ header: { ...header, createdAtMs: now() }, mail })));
    for (const { header: next } of then)
      news.notify({ type: 'reported', spoolId: header.spoolId, queueId: next.queueId });
    return true;
  } catch (error) {
    if (!(error instanceof QueueWriteError)) throw error;
    log.error({ queueId: header.queueId, error: error.message }, 'cannot queue the follow-up message');
    return false;
  }
}

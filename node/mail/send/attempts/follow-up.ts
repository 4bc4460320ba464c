/** Queues a message's follow-ups once it is delivered, such as the notification to a mailbox owner. */

import type { ProgressClient } from '#node/cluster/shadow/clients/progress-client.ts';
import type { DeliveryResult } from '#node/mail/smtp-client/delivery-result.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { FollowUpMessage, QueueHeader } from '#node/storage/queue/queue-header.ts';
import { QueueWriteError } from '#node/storage/queue/queue-writer.ts';
import { toSpoolId } from '#node/storage/spool/spool-id.ts';
import type { Attempt } from './attempt.ts';

export interface FollowUpPorts {
  /** Durable once it resolves. Rejects with `QueueWriteError`. */
  readonly enqueueFollowUps: (messages: readonly FollowUpMessage[]) => Promise<void>;
  /** Reports progress to the gateway that holds the replica. */
  readonly progress: Pick<ProgressClient, 'notify'>;
  readonly now: () => number;
  readonly log: Log;
}

/** Returns false if the follow-ups cannot be queued now. The message is then delivered again. */
export async function queueFollowUps(
  { enqueueFollowUps, progress, now, log }: FollowUpPorts,
  { header }: Attempt,
  results: readonly DeliveryResult[],
): Promise<boolean> {
  const { then: followUps } = header;
  if (!followUps || !results.some(({ outcome }) => outcome === 'accepted')) return true;
  try {
    await enqueueFollowUps(
      followUps.map(({ header: next, mail }) => ({ header: withPredecessorTime(next, now()), mail })),
    );
    for (const { header: next } of followUps)
      progress.notify({ type: 'reported', spoolId: toSpoolId(next.queueId), queueId: next.queueId });
    return true;
  } catch (error) {
    if (!(error instanceof QueueWriteError)) throw error;
    log.error({ queueId: header.queueId, error: error.message }, 'cannot queue the follow-up message');
    return false;
  }
}

/** A follow-up's lifetime starts when its predecessor is delivered, because that may have waited for days. */
function withPredecessorTime({ proof, ...header }: QueueHeader, deliveredAtMs: number): QueueHeader {
  return {
    ...header,
    createdAtMs: deliveredAtMs,
    ...(proof && { proof: proof.mailbox ? { ...proof, mailbox: { storedAtMs: deliveredAtMs } } : proof }),
  };
}

/** Puts the queue entries of an adopted message on hold if an operator had done so on the previous gateway. */

import { extractOnHoldParts, parseBouncedQueueId } from '#node/cluster/shadow/protocol/progress.ts';
import type { OutgoingCopy } from '#node/mail/dkim/outgoing-copy.ts';
import type { OutgoingQueue } from '#node/mail/pipeline/contracts/ports.ts';
import type { CallMain } from '#node/mail/pipeline/contracts/requests.ts';
import { type QueueHeader, queueIdGroup } from '#node/storage/queue/queue-header.ts';

/**
 * A bounce that `send` wrote is not handed over. It is written again under another id: by the pipeline if an operator
 * ordered it, and otherwise when the delivery fails again.
 */
export function createHoldRestorer(onHold: ReadonlySet<string>): (header: QueueHeader) => QueueHeader {
  const bouncedGroups = new Set(
    [...onHold].flatMap((part) => parseBouncedQueueId(part) ?? []).map(queueIdGroup),
  );
  const wasOnHold = ({ queueId, kind }: QueueHeader): boolean =>
    onHold.has(queueId) || (kind === 'dsn' && bouncedGroups.size > 0);
  return (header) => ({
    ...header,
    onHold: wasOnHold(header) || header.onHold,
    holdsBounce: bouncedGroups.has(queueIdGroup(header.queueId)) || header.holdsBounce,
  });
}

export function withRestoredHolds(queue: OutgoingQueue, progressEntries: ReadonlySet<string>): OutgoingQueue {
  const onHold = extractOnHoldParts(progressEntries);
  if (onHold.size === 0) return queue;
  const restoreHold = createHoldRestorer(onHold);
  const withHolds = (copy: OutgoingCopy): OutgoingCopy => ({
    ...copy,
    header: restoreHold(copy.header),
    followedBy: copy.followedBy?.map(withHolds),
  });
  return { write: (copies) => queue.write(copies.map(withHolds)) };
}

/** Adds the holds that only the event log shows, such as one for a whole domain. */
export function withRecordedHolds(queue: OutgoingQueue, spoolId: string, callMain: CallMain): OutgoingQueue {
  return {
    async write(copies) {
      const entries = copies.map(({ header: { queueId, kind, envelope, createdAtMs } }) => ({
        queueId,
        kind,
        recipients: envelope.recipients.map(({ address }) => address),
        createdAtMs,
      }));
      const stoppedIds = new Set(await callMain('findStoppedEntries', { spoolId, entries }));
      await queue.write(
        copies.map((copy) =>
          stoppedIds.has(copy.header.queueId) ? { ...copy, header: { ...copy.header, onHold: true } } : copy,
        ),
      );
    },
  };
}

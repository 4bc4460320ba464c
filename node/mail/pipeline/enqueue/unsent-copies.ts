/** Leaves out the queue entries of an adopted message that the failed gateway has already sent. */

import { parseBouncedQueueId } from '#node/cluster/shadow/protocol/progress.ts';
import type { OutgoingCopy } from '#node/mail/dkim/outgoing-copy.ts';
import type { Delivery } from '#node/partners/webmail/protocol/delivery.ts';
import type { QueueIdsByCopy } from './queue-ids.ts';

/** Marks online PDF copies as unsent: without the first run's outcome, the password and thus the mailbox may differ. */
export function withoutOnlineCopies(
  progressEntries: ReadonlySet<string>,
  entries: QueueIdsByCopy,
): ReadonlySet<string> {
  if (progressEntries.size === 0) return progressEntries;
  const remaining = new Set(progressEntries);
  for (const [{ mailbox }, { queueIds, replicaIds }] of entries) {
    if (!mailbox || !(mailbox.delivery as Delivery).record.ofPdf) continue;
    for (const queueId of [queueIds[0]!, ...replicaIds]) remaining.delete(queueId);
  }
  return remaining;
}

/**
 * Drops the copies of an adopted message that the failed gateway has already sent. Their unsent follow-ups are queued
 * on their own, with a full lifetime. A copy that is bound to TLS may have left the queue without being sent, so only its
 * recipients' progress counts.
 */
export function unsentCopies(
  copies: readonly OutgoingCopy[],
  alreadySent: ReadonlySet<string>,
): OutgoingCopy[] {
  if (alreadySent.size === 0) return [...copies];
  const isSent = ({ header }: OutgoingCopy): boolean => alreadySent.has(header.queueId) && !header.tls;
  const bouncedIds = new Set([...alreadySent].map(parseBouncedQueueId));
  const unsent = new Map<string, OutgoingCopy>();
  for (const copy of copies) {
    const { followedBy, ...withoutFollowUps } = copy;
    const unsentFollowUps = (followedBy ?? []).filter((followUp) => !isSent(followUp));
    const remaining =
      unsentFollowUps.length > 0 ? { ...withoutFollowUps, followedBy: unsentFollowUps } : withoutFollowUps;
    if (isSent(copy))
      for (const followUp of unsentFollowUps) {
        const { proof, ...withoutProof } = followUp.header;
        const announcesBouncedCopy = proof?.mailbox && bouncedIds.has(copy.header.queueId);
        const header = announcesBouncedCopy ? withoutProof : followUp.header;
        unsent.set(header.queueId, { ...followUp, header: { ...header, createdAtMs: Date.now() } });
      }
    else unsent.set(copy.header.queueId, remaining);
  }
  return [...unsent.values()];
}

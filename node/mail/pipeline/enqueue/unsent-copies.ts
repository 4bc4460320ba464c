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
    if (isSent(copy)) {
      const wasBounced = bouncedIds.has(copy.header.queueId);
      for (const followUp of unsentFollowUps)
        unsent.set(followUp.header.queueId, toOwnEntry(followUp, { wasBounced }));
    } else {
      const remaining =
        unsentFollowUps.length > 0 ? { ...withoutFollowUps, followedBy: unsentFollowUps } : withoutFollowUps;
      unsent.set(copy.header.queueId, remaining);
    }
  }
  return [...unsent.values()];
}

/** If the copy that it followed was bounced, a follow-up must not cause a proof that the mailbox has that copy. */
function toOwnEntry(followUp: OutgoingCopy, { wasBounced }: { readonly wasBounced: boolean }): OutgoingCopy {
  const { proof, ...withoutProof } = followUp.header;
  const header = proof?.mailbox && wasBounced ? withoutProof : followUp.header;
  return { ...followUp, header: { ...header, createdAtMs: Date.now() } };
}

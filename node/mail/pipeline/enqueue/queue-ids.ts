/** The ids under which the copies of a message were queued. */

import type { OutgoingMail } from '#domain/mail/stages.ts';
import type { OutgoingCopy } from '#node/mail/dkim/outgoing-copy.ts';
import type { EntriesByCopy } from './follow-ups.ts';

interface CopyQueueIds {
  /** The queue ids of the copy and its follow-ups. */
  readonly queueIds: readonly string[];
  /** The queue ids of its replicas for other webmail servers. */
  readonly replicaIds: readonly string[];
}

export type QueueIdsByCopy = ReadonlyMap<OutgoingMail, CopyQueueIds>;

export const toQueueIds = (entries: readonly OutgoingCopy[]): string[] =>
  entries.map(({ header }) => header.queueId);

/** `linked` has the same entries after `attachFollowUps`. */
export function indexQueueIds(entriesByCopy: EntriesByCopy, linked: EntriesByCopy): QueueIdsByCopy {
  const ids = new Map<OutgoingMail, CopyQueueIds>();
  for (const [outgoing, entries] of entriesByCopy) {
    const followUps = linked.get(outgoing)?.[0]?.followedBy ?? [];
    ids.set(outgoing, {
      queueIds: toQueueIds([...entries.slice(0, 1), ...followUps]),
      replicaIds: toQueueIds(entries.slice(1)),
    });
  }
  return ids;
}

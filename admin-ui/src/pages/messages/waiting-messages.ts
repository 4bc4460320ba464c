/** Finds the parts of messages that are quarantined or queued, and to which an action applies. */

import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import type { QuarantineRow, QueuedRow } from '#ui/api/types.ts';
import { appliesToQueued } from './current-parts.ts';

export type MessageAction = 'release' | 'reprocess' | 'retry' | 'resume' | 'hold' | 'bounce' | 'delete';

export interface WaitingMessages {
  readonly quarantined?: readonly Pick<QuarantineRow, 'holdId' | 'rule' | 'sender' | 'recipients'>[];
  /** A message trace knows only the ID. */
  readonly queued?: readonly (Pick<QueuedRow, 'queueId'> & Partial<Pick<QueuedRow, 'sender' | 'waiting'>>)[];
  /** The number of selected messages to which the action does not apply. */
  readonly skipped?: number;
}

/** Quarantine causes that are stored in place of a rule name. The rules still apply after a release. */
export const FINDINGS: ReadonlyMap<string, string> = new Map([
  ['(virus found)', 'virus'],
  ['(not scanned)', 'notScanned'],
  ['(spam)', 'spam'],
  ['(unreadable content)', 'unreadable'],
  ['(first decision)', 'firstDecision'],
  ['(bounce without key)', 'bounce'],
  ['(recipient check)', 'recipientCheck'],
]);

const PARTS_MAX = INPUTS.queue.heldEverywhere.limit.max;

const appliesToQuarantine = (action: MessageAction): boolean =>
  ['release', 'reprocess', 'bounce', 'delete'].includes(action);
const appliesToQueue = (action: MessageAction): boolean => action !== 'release' && action !== 'reprocess';

/** Finds the messages in the quarantine and, if the operator has access to it, in the queue. */
export async function findWaitingMessages(
  action: MessageAction,
  spoolIds: readonly string[],
  canUseQueue: boolean,
): Promise<Required<WaitingMessages>> {
  const quarantined: QuarantineRow[] = [];
  const queued: QueuedRow[] = [];
  let skipped = 0;
  for (const spoolId of spoolIds) {
    const query = { search: spoolId, limit: PARTS_MAX };
    const [inQuarantine, inQueue] = await Promise.all([
      api.queue.heldEverywhere.query(query),
      canUseQueue && appliesToQueue(action) ? api.queue.queuedEverywhere.query(query) : null,
    ]);
    // The search also finds a message whose last reply quotes this ID.
    const quarantinedParts = inQuarantine.rows.filter((row) => row.spoolId === spoolId);
    // An undeliverable message is in both lists. It counts as quarantined.
    const queuedParts = (inQueue?.rows ?? []).filter(
      (row) =>
        row.spoolId === spoolId &&
        appliesToQueued(action, row) &&
        !quarantinedParts.some(({ holdId }) => holdId === row.queueId),
    );
    const found = appliesToQuarantine(action) ? quarantinedParts : [];
    quarantined.push(...found);
    queued.push(...queuedParts);
    if (found.length + queuedParts.length === 0) skipped += 1;
  }
  return { quarantined, queued, skipped };
}

/**
 * Reads which parts of a message operators have deleted, bounced or released. These actions are recorded in the event
 * log before they are confirmed, so a gateway that adopts a copy knows them even if the owner failed before notifying
 * the holder.
 */
import { parseMergeOrigin } from '#domain/cluster/merged-reason.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import { type MessageActed, messageActionsDecider, messageStream } from '#domain/mail/message-actions.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { buildQueueId } from '#node/storage/queue/queue-header.ts';
import { unprocessedQueueId } from '#node/storage/spool/spool-id.ts';
import { releasedMarker } from '../protocol/progress.ts';

export interface OperatorActions {
  /** Recipients for whom the message was deleted. */
  readonly deleted: readonly string[];
  /** Recipients for whom it was bounced. The sender may not have the bounce yet. */
  readonly bounced: readonly string[];
  readonly deletedQueueIds: readonly string[];
  /** Markers for the rules that it may skip. */
  readonly released: readonly string[];
}

/** `HeldMail…` events concern quarantined messages. */
const RELEVANT_EVENT_TYPES: ReadonlySet<string> = new Set<MessageActed['type']>([
  'HeldMailDropped',
  'HeldMailReturned',
  'HeldMailReleased',
  'QueuedMailDeleted',
  'QueuedMailReturned',
]);

const queueIdDigest = (queueId: string): string | undefined => queueId.split('.').at(-1);

/** A queue entry, or the part of a message that an action names. */
export type Part = Pick<MessageActed, 'part' | 'recipients'> & Partial<Pick<MessageActed, 'type'>>;

/**
 * Whether it is certainly the message, and not a notice to one of its recipients. A notice's id is not derived from its
 * recipients alone. Nor is that of a partly delivered entry, because an action names only the pending ones.
 */
export const isMessagePart = (spoolId: string, { type, part, recipients }: Part): boolean =>
  type?.startsWith('HeldMail') ||
  part === unprocessedQueueId(spoolId) ||
  queueIdDigest(part) === queueIdDigest(buildQueueId(spoolId, 0, recipients));

/** With `self`, it leaves out what was done offline on other gateways, which their copy of the message reflects. */
export async function loadOperatorActions(
  ledger: Pick<LedgerPort, 'readStream'>,
  spoolId: string,
  self?: string,
): Promise<OperatorActions> {
  /** For each recipient, the gateway that has deleted or bounced the message. */
  const removedOn = new Map<string, string>();
  const outcomes = new Map<string, 'deleted' | 'bounced' | 'released'>();
  const deletedQueueIds: string[] = [];
  const released: string[] = [];
  for (const stored of await ledger.readStream(messageStream(spoolId))) {
    if (!RELEVANT_EVENT_TYPES.has(stored.kind)) continue;
    const { node } = stored;
    const isOffline = parseMergeOrigin(stored.reason)?.kind === 'offline';
    if (isOffline && self !== undefined && node !== self) continue;
    const action = decodeEvent<MessageActed>(messageActionsDecider, stored);
    const { type, part, recipients } = action;
    if (action.type === 'HeldMailReleased' && action.pastRule !== null)
      for (const address of recipients) released.push(releasedMarker(address, action.pastRule));
    if (type === 'QueuedMailDeleted' && part !== unprocessedQueueId(spoolId)) {
      deletedQueueIds.push(part);
      if (!isMessagePart(spoolId, action)) continue;
    }
    const isDeleted = type === 'HeldMailDropped' || type === 'QueuedMailDeleted';
    const removal = isDeleted ? 'deleted' : 'bounced';
    const outcome = type === 'HeldMailReleased' ? 'released' : removal;
    for (const address of recipients) {
      // A release cancels a pending bounce, but not one that it could not know of.
      if (outcome === 'released' && isOffline && (removedOn.get(address) ?? node) !== node) continue;
      outcomes.set(address, outcome);
      if (outcome !== 'released') removedOn.set(address, node);
    }
  }
  const recipientsWith = (outcome: string): string[] =>
    [...outcomes.keys()].filter((address) => outcomes.get(address) === outcome);
  return {
    deleted: recipientsWith('deleted'),
    bounced: recipientsWith('bounced'),
    deletedQueueIds,
    released,
  };
}

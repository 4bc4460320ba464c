/**
 * Reads which parts of a message operators have deleted, bounced or released. These actions are recorded in the event
 * log before they are confirmed, so a gateway that adopts a copy knows them even if the owner failed before notifying
 * the holder.
 */

import { parseMergeOrigin } from '#domain/cluster/merged-reason.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import { isRemoval, type MessageAction, parseAction } from '#domain/mail/action-spellings.ts';
import {
  type MessageActed,
  messageActionsDecider,
  messageStream,
  REMOVAL_KINDS,
} from '#domain/mail/message-actions.ts';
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
  /** Markers for the rules that the message has been released past. */
  readonly released: readonly string[];
}

/** A removal, or a release from the quarantine. */
type RelevantEvent = Exclude<MessageActed, { type: 'HeldMailPreviewed' }>;

const isRelevant = (kind: string): boolean => kind === 'HeldMailReleased' || REMOVAL_KINDS.includes(kind);

interface RecordedAction {
  readonly event: RelevantEvent;
  /** The gateway on which it was recorded. */
  readonly node: string;
  readonly isOffline: boolean;
}

const queueIdDigest = (queueId: string): string | undefined => queueId.split('.').at(-1);

/** A queue entry, or the part of a message that an action names. */
export type Part = Pick<MessageActed, 'part' | 'recipients'> & Partial<Pick<MessageActed, 'type'>>;

/**
 * Whether the part is certainly the message, and not a notice to one of its recipients. A notice's id is not derived from its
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
  const recorded: RecordedAction[] = [];
  for (const stored of await ledger.readStream(messageStream(spoolId))) {
    if (!isRelevant(stored.kind)) continue;
    const { node } = stored;
    const isOffline = parseMergeOrigin(stored.reason)?.kind === 'offline';
    if (isOffline && self !== undefined && node !== self) continue;
    recorded.push({
      event: decodeEvent<MessageActed>(messageActionsDecider, stored) as RelevantEvent,
      node,
      isOffline,
    });
  }
  const events = recorded.map(({ event }) => event);
  const deletesQueueEntry = ({ type, part }: MessageActed): boolean =>
    type === 'QueuedMailDeleted' && part !== unprocessedQueueId(spoolId);
  // Deleting a notice to a recipient does not delete the message for them.
  const lastActions = findLastActions(
    recorded.filter(({ event }) => !deletesQueueEntry(event) || isMessagePart(spoolId, event)),
  );
  const recipientsWith = (action: MessageAction): string[] =>
    [...lastActions.keys()].filter((address) => lastActions.get(address) === action);
  return {
    deleted: recipientsWith('delete'),
    bounced: recipientsWith('bounce'),
    deletedQueueIds: events.filter(deletesQueueEntry).map(({ part }) => part),
    released: events.flatMap(toReleasedMarkers),
  };
}

function toReleasedMarkers(event: MessageActed): string[] {
  const rule = event.type === 'HeldMailReleased' ? event.pastRule : null;
  return rule === null ? [] : event.recipients.map((address) => releasedMarker(address, rule));
}

/** The action that stands for each recipient. */
function findLastActions(recorded: readonly RecordedAction[]): Map<string, MessageAction> {
  const lastActions = new Map<string, MessageAction>();
  /** For each recipient, the gateway that has deleted or bounced the message. */
  const removedOn = new Map<string, string>();
  for (const { event, node, isOffline } of recorded) {
    const { action } = parseAction('event', event.type);
    for (const address of event.recipients) {
      if (isRemoval(action)) removedOn.set(address, node);
      // A release cancels a pending bounce, but not one that it could not know of.
      else if (isOffline && (removedOn.get(address) ?? node) !== node) continue;
      lastActions.set(address, action);
    }
  }
  return lastActions;
}

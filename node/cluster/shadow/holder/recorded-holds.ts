/**
 * Reads which parts of a message operators have put on hold. The owner reports a hold to the holder of the copy only
 * after some seconds, and may fail before that.
 */
import { decodeEvent } from '#domain/kernel/decider.ts';
import {
  HOLD_KINDS,
  type MessageActed,
  messageActionsDecider,
  messageStream,
} from '#domain/mail/message-actions.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { queueIdGroup } from '#node/storage/queue/queue-header.ts';
import { isMessagePart, type Part } from '../owner/operator-actions.ts';
import { loadDomainActions } from './domain-actions.ts';

type Ledger = Pick<LedgerPort, 'readStream'>;

/** Returns queue ids and recipients, as in an `onHoldMarker`. */
export async function loadRecordedHolds(ledger: Ledger, spoolId: string): Promise<string[]> {
  let holds: (MessageActed & { readonly position: bigint })[] = [];
  for (const stored of await ledger.readStream(messageStream(spoolId))) {
    if (!HOLD_KINDS.includes(stored.kind)) continue;
    const action = decodeEvent<MessageActed>(messageActionsDecider, stored);
    if (action.type === 'QueuedMailStopped') holds.push({ ...action, position: stored.position });
    else holds = holds.filter((hold) => !isSamePart(spoolId, hold, action));
  }
  const parts: string[] = [];
  for (const hold of holds) {
    if (await wasDomainResumed(ledger, hold.recipients, hold.position)) continue;
    parts.push(hold.part, ...(isMessagePart(spoolId, hold) ? hold.recipients : []));
  }
  return parts;
}

/** A part gets another id when it moves to the quarantine, or when another gateway splits it differently. */
export function isSamePart(spoolId: string, a: Part, b: Part): boolean {
  if (a.part === b.part) return true;
  if (new Set(a.recipients).isDisjointFrom(new Set(b.recipients))) return false;
  return (
    queueIdGroup(a.part) === queueIdGroup(b.part) || (isMessagePart(spoolId, a) && isMessagePart(spoolId, b))
  );
}

async function wasDomainResumed(
  ledger: Ledger,
  recipients: readonly string[],
  after: bigint,
): Promise<boolean> {
  const actions = await loadDomainActions(ledger, recipients);
  const byDomain = Map.groupBy(actions, ({ domain }) => domain);
  return [...byDomain.values()].some((group) => {
    const last = group.findLast(({ action }) => action === 'hold' || action === 'release');
    return last?.action === 'release' && last.position > after;
  });
}

/**
 * Finds the queue entries of an adopted message that an operator may have stopped with a command whose record does not name them:
 * one for a whole domain, for very many recipients, or for a partly delivered entry, whose remainder gets another id here. The
 * previous gateway may have failed before it reported the effect. This cannot be settled at adoption, because only `protect` can
 * read the recipients of a copy.
 *
 * A deletion or a bounce counts as a hold, since the record does not prove that it reached the entry.
 */
import { decodeEvent } from '#domain/kernel/decider.ts';
import { isRemoval } from '#domain/mail/action-spellings.ts';
import {
  HOLD_KINDS,
  type MessageActed,
  mayOmitRecipients,
  messageActionsDecider,
  messageStream,
  REMOVAL_KINDS,
} from '#domain/mail/message-actions.ts';
import { loadDomainActions } from '#node/cluster/shadow/holder/domain-actions.ts';
import { isSamePart } from '#node/cluster/shadow/holder/recorded-holds.ts';
import { isMessagePart } from '#node/cluster/shadow/owner/operator-actions.ts';
import type { MainPort } from '#node/mail/pipeline/contracts/requests.ts';
import type { Request } from '#node/platform/ipc/port.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { parseSpoolIdTime } from '#node/storage/spool/spool-id.ts';

type RecordedAction = MessageActed & { readonly position: bigint };

const isRelease = ({ type }: MessageActed): boolean =>
  type === 'QueuedMailRetried' || type === 'HeldMailReleased';

/** Returns the queue ids of the stopped entries. */
export async function findStoppedEntries(
  ledger: Pick<LedgerPort, 'readStream'>,
  { spoolId, entries }: Request<MainPort['findStoppedEntries']>,
): Promise<string[]> {
  const events = await ledger.readStream(messageStream(spoolId));
  const actions = events
    .filter(({ kind }) => HOLD_KINDS.includes(kind) || REMOVAL_KINDS.includes(kind))
    .map(
      (event): RecordedAction => ({
        ...decodeEvent<MessageActed>(messageActionsDecider, event),
        position: event.position,
      }),
    );
  const releases = actions.filter(isRelease);
  const incomplete = actions.filter(
    (action) =>
      mayOmitRecipients(action) &&
      !releases.some((release) => release.position > action.position && isSamePart(spoolId, release, action)),
  );
  const unattributed = actions.filter((action) => !isMessagePart(spoolId, action));
  const stoppedIds: string[] = [];
  for (const { queueId, kind, recipients, createdAtMs } of entries) {
    const acceptedAtMs = parseSpoolIdTime(spoolId) || createdAtMs; // The id of a notification has no time.
    const domainActions = await loadDomainActions(ledger, recipients);
    const entry = { part: queueId, recipients };
    const candidates = [
      ...domainActions.filter(({ at }) => acceptedAtMs <= at),
      ...(kind === 'mail' ? incomplete : []),
      ...(isMessagePart(spoolId, entry)
        ? unattributed.filter((action) => isSamePart(spoolId, action, entry))
        : []),
    ];
    const released = releases.findLast((release) => isSamePart(spoolId, release, entry));
    const resumed = domainActions.findLast(({ action }) => action === 'release');
    if (candidates.some((event) => isStillInEffect(event, released, resumed))) stoppedIds.push(queueId);
  }
  return stoppedIds;
}

type DomainAction = Awaited<ReturnType<typeof loadDomainActions>>[number];

/** Whether the event stops an entry, given the entry's last release and the last time that its domain was resumed. */
function isStillInEffect(
  event: RecordedAction | DomainAction,
  released: RecordedAction | undefined,
  resumed: DomainAction | undefined,
): boolean {
  if (released && released.position > event.position) return false;
  // Resuming a domain does not bring back what was removed.
  const isResumed = resumed !== undefined && resumed.position > event.position;
  if (event.type === 'DomainQueueActed')
    return event.action === 'hold' ? !isResumed : isRemoval(event.action);
  return event.type === 'QueuedMailStopped' ? !isResumed : REMOVAL_KINDS.includes(event.type);
}

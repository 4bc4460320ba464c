/** Recalls or withdraws a message in a webmail mailbox, or changes when it expires. */

import { addressKey } from '#domain/formats/address/address.ts';
import type { AccessChange, AccessResult } from '#domain/partners/webmail/message-status.ts';
import { parseAddressInput } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { OfflineViewDeps } from '#node/admin/server/api/offline-view.ts';
import type { PlainTextCode } from '#node/admin/server/api/refusal-text.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import { toOnlineCopies } from '#node/history/traces/lookups/sent-messages.ts';
import type { RecipientTrace } from '#node/history/traces/model/trace-model.ts';
import type { ClusterTraces } from '#node/history/traces/queries/cluster-traces.ts';
import { changeAccess, latestExpiry } from '#node/partners/webmail-accounts/recall-message.ts';

export type MessageAccessDeps = OfflineViewDeps & { readonly traces: ClusterTraces };

export type MessageCopyRef = { spoolId: string; recipient: string };

const ACCESS_REFUSALS: Readonly<Record<Exclude<AccessResult, 'expiry-set'> | 'none', PlainTextCode>> = {
  none: 'webmail.noMessage',
  'taken-back': 'webmail.alreadyRecalled',
  'was-read': 'webmail.alreadyRead',
  'was-gone': 'webmail.messageGone',
  withdrawn: 'webmail.alreadyWithdrawn',
};

export async function changeMessageAccess(
  deps: MessageAccessDeps,
  { spoolId, recipient }: MessageCopyRef,
  requested: AccessChange,
  actor: Actor,
): Promise<void> {
  const recipientKey = addressKey(parseAddressInput(recipient));
  const { mail } = await deps.traces.get(spoolId);
  const copies = selectCopies(mail?.decision?.recipients ?? [], recipientKey);
  const sender = copies[0]?.author ?? mail?.sender;
  if (!mail || !sender || copies.length === 0) throw new AdminRefusal('unknown', ACCESS_REFUSALS.none);
  const ports = { ...deps, node: deps.settings.node };
  const latestMs = latestExpiry(ports, mail.atMs, copies);
  const change =
    requested.action === 'expire'
      ? { ...requested, untilMs: Math.min(requested.untilMs, latestMs) }
      : requested;
  const result = await changeAccess(ports, copies, change, { sender, by: 'operator' }, actor).catch(
    throwRefusal,
  );
  if (result !== 'asked' && result !== 'expiry-set')
    throw new AdminRefusal('not-allowed', ACCESS_REFUSALS[result]);
}

/** The copies addressed to the recipient, or else those for the first address that the recipient's message went to. */
function selectCopies(recipients: readonly RecipientTrace[], recipientKey: string) {
  const isRecipient = (address: string): boolean => addressKey(address) === recipientKey;
  const onlineCopies = toOnlineCopies(
    recipients.flatMap((entry) =>
      isRecipient(entry.recipient)
        ? entry.copies
        : entry.copies.filter((copy) => isRecipient(copy.deliverTo)),
    ),
  );
  const addressedCopies = onlineCopies.filter(({ address }) => isRecipient(address));
  return addressedCopies.length > 0
    ? addressedCopies
    : onlineCopies.filter(({ address }) => address === onlineCopies[0]?.address);
}

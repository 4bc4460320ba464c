/**
 * A generated webmail password is disclosed by the notice about its first message. If that message is deferred, or is
 * removed unprocessed, there is no such notice, and the same sender's later messages disclose it instead.
 *
 * Unlike a PDF password, it is not replaced: a new one would give the next sender access to everyone's messages.
 */
import { addressKey } from '#domain/formats/address/address.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import {
  type MessageActed,
  messageActionsDecider,
  messageStream,
  REMOVAL_KINDS,
} from '#domain/mail/message-actions.ts';
import type { WebmailAccount } from '#domain/partners/webmail/webmail-account.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { isSpoolId, unprocessedQueueId } from '#node/storage/spool/spool-id.ts';

export interface UndisclosedPasswordPorts extends Pick<MailContext, 'models'> {
  readonly ledger: Pick<LedgerPort, 'readStream'>;
  /** The deferred messages, by spool id. */
  readonly state?: { readonly reasons: ReadonlyMap<string, string> };
}

/** Whether the account's password was generated for this sender, who may not have received it. */
export async function isUndisclosedTo(
  { models, ledger, state }: UndisclosedPasswordPorts,
  account: WebmailAccount,
  sender: string,
): Promise<boolean> {
  const { spoolId, handedOver, chosenAt } = account;
  if (models.pdf.policy.delivery !== 'sender' || handedOver || chosenAt !== null) return false;
  if (!isSpoolId(spoolId) || addressKey(account.sender) !== addressKey(sender)) return false;
  if (state?.reasons.has(spoolId)) return true;
  const events = await ledger.readStream(messageStream(spoolId));
  // Once a message is in the queue, so is its notice.
  return events
    .filter(({ kind }) => REMOVAL_KINDS.includes(kind))
    .map((event) => decodeEvent<MessageActed>(messageActionsDecider, event))
    .some(({ type, part }) => type.startsWith('HeldMail') || part === unprocessedQueueId(spoolId));
}

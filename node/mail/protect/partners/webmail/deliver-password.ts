/**
 * Sends a webmail account's password to the messenger or by SMS, if the policy says so (docs/reference/webmail.md), and
 * records that once.
 * The messenger is an external service, such as an SMS gateway, that delivers passwords to recipients.
 */

import { type WebmailAccount, webmailAccountStream } from '#domain/partners/webmail/webmail-account.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import type { MailboxRequest } from '#node/mail/pipeline/contracts/passwords.ts';
import { sendPasswordBySms } from '#node/mail/protect/partners/sms/send-password.ts';
import type { Sms } from '#node/mail/sms/sms.ts';
import { postToMessenger } from '#node/partners/pdf-passwords/messenger.ts';
import { resolvePartnerLanguage } from '#node/partners/webmail-accounts/mailbox-record.ts';
import type { AccountPorts } from '#node/partners/webmail-accounts/new-password.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { PdfKeysPort } from '#node/pki/keys/restricted-ports.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { nodeMeta } from '#node/storage/ledger/execute.ts';
import { catchUp } from '#node/storage/ledger/models-feed.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { Outbox } from '#node/storage/pending/outbox.ts';

export interface PasswordDeliveryPorts
  extends AccountPorts,
    Pick<MailContext, 'node' | 'feed' | 'nowMs' | 'log'> {
  readonly models: MailContext['models'];
  readonly ledger: AccountPorts['ledger'] &
    Pick<LedgerPort, 'head'> & { readonly offline: Pick<LedgerPort['offline'], 'status'> };
  readonly keys: AccountPorts['keys'] & Pick<KeysPort, 'signMessengerRequest'>;
  readonly pdfKeys: Pick<PdfKeysPort, 'webmailPassword'>;
  readonly fetch: Pick<FetchPort, 'post'>;
  readonly outbox: Pick<Outbox, 'record' | 'has'>;
}

/** Returns false if the messenger did not accept it, and true if it did or there is nothing to send. */
export async function deliverMailboxPassword(
  ports: PasswordDeliveryPorts,
  account: WebmailAccount,
  sender: string,
): Promise<boolean> {
  const { address, suffix, password, handedOver, chosenAt } = account;
  const { delivery, messengerUrl } = ports.models.pdf.policy;
  if (delivery !== 'messenger' || messengerUrl === null || handedOver || chosenAt !== null) return true;
  const stream = webmailAccountStream(address, suffix);
  const order = `${stream}#${password}`;
  const reason = 'handed to the messenger';
  const meta = nodeMeta(ports.node, `webmail|${reason}|${order}`, reason, ports.nowMs());
  if (ports.outbox.has(meta.requestId)) return true;
  const request = {
    order,
    sender,
    recipient: address,
    password: await ports.pdfKeys.webmailPassword({ stream, version: password }),
    language: resolvePartnerLanguage(ports.models, account, sender),
  };
  const result = await postToMessenger(ports, messengerUrl, request, ports.nowMs());
  if (result.kind === 'failed') {
    ports.log.warn({ detail: result.detail }, 'the messenger did not accept a password');
    return false;
  }
  const command = { type: 'RecordWebmailHandOver', password, at: meta.atMs } as const;
  const eventStatus = await ports.outbox.record({ of: 'webmail-account', address, suffix, command, meta });
  if (eventStatus === 'recorded') await catchUp(ports);
  return true;
}

/** Returns whether the password has gone by SMS. Only the message for which it was generated (`spoolId`) sends it. */
export async function sendMailboxPasswordBySms(
  ports: PasswordDeliveryPorts & { readonly sms: Sms },
  account: WebmailAccount,
  { sender, spoolId, language }: Pick<MailboxRequest, 'sender' | 'spoolId' | 'language'>,
): Promise<boolean> {
  const { address, suffix, password, handedOver, chosenAt } = account;
  if (chosenAt !== null || (account.spoolId !== spoolId && !handedOver)) return false;
  const stream = webmailAccountStream(address, suffix);
  const meta = nodeMeta(ports.node, `webmail|sms|${stream}#${password}`, 'sent by SMS', ports.nowMs());
  const command = { type: 'RecordWebmailHandOver', password, at: meta.atMs } as const;
  return sendPasswordBySms(ports, {
    kind: 'webmail',
    spoolId,
    sender,
    recipient: address,
    language: resolvePartnerLanguage(ports.models, account, sender, language),
    isDelivered: handedOver,
    password: () => ports.pdfKeys.webmailPassword({ stream, version: password }),
    deliveryFact: { of: 'webmail-account', address, suffix, command, meta },
  });
}

/** Opens the webmail account that a message needs, or gives an existing account a new password. */

import { hash, randomBytes } from 'node:crypto';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { derivedSuffix, isOfflineSuffix, offlineSuffix } from '#domain/partners/webmail/mailbox-name.ts';
import { hasPassword, type WebmailAccount } from '#domain/partners/webmail/webmail-account.ts';
import { DEFAULT_SIGN_IN, type SignInMethod } from '#domain/policy/sign-in-methods.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import type { MailboxRequest } from '#node/mail/pipeline/contracts/passwords.ts';
import {
  type FirstMessage,
  openAccount,
  type PasswordFormat,
  resetPassword,
} from '#node/partners/webmail-accounts/new-password.ts';
import { currentPasswordFormat } from '#node/partners/webmail-accounts/server-features.ts';
import { isLogUnavailable, nodeMeta } from '#node/storage/ledger/execute.ts';
import { catchUp } from '#node/storage/ledger/models-feed.ts';
import {
  getCurrentAccountForSender,
  isAccountFor,
  listAccountsForSender,
} from '#projections/webmail-owners.ts';
import type { PasswordDeliveryPorts } from './deliver-password.ts';

export type AccountPorts = PasswordDeliveryPorts & Pick<MailContext, 'layout'>;

export const allowsCode = (signIn: readonly SignInMethod[]): boolean =>
  signIn.some((method) => method !== 'password');

/** Creates the account if there is none. Rejects with the event log's errors. */
export async function ensureAccount(
  ports: AccountPorts,
  { spoolId, sender, recipient, reset, signIn = DEFAULT_SIGN_IN }: MailboxRequest,
): Promise<WebmailAccount> {
  const { models } = ports;
  const { policy } = models.pdf;
  const existing = getCurrentAccountForSender(models, recipient, sender);
  const openAccounts = listAccountsForSender(models, recipient, sender).filter(
    ({ status, isRecovered }) => status === 'open' && !isRecovered,
  );
  // Where users choose their own passwords, senders do not expect to pass one on.
  const needsPassword =
    reset || (signIn.includes('password') && !(policy.selfRegistration && allowsCode(signIn)));
  if (reset ? openAccounts.length === 0 : existing.status !== 'open') {
    const account = await createAccount(ports, { spoolId, sender, recipient }, { needsPassword });
    await catchUp(ports);
    // Another organisation's message may have opened this account first, on another gateway.
    return isAccountFor(models, account, sender)
      ? account
      : ensureAccount(ports, { spoolId, sender, recipient, reset, signIn });
  }
  // If self-registration has been turned off, an invited user gets a generated password instead.
  const isInvitationObsolete = existing.invitedUntil !== null && !policy.selfRegistration;
  // An existing account never gets its first password by invitation: its key also opens the messages that need an SMS.
  const needsFirstPassword = needsPassword && !hasPassword(existing);
  const isAlreadyReset =
    existing.status === 'open' && openAccounts.every((account) => account.spoolId === spoolId);
  if (!isInvitationObsolete && !needsFirstPassword && (!reset || isAlreadyReset)) return existing;
  const defaultReason = needsFirstPassword
    ? 'the first message that needs a password'
    : 'partners do not register any more';
  const reason = reset ? 'asked for by the sender' : defaultReason;
  const request = { by: 'sender', spoolId, sender, reopen: false } as const;
  const result = await resetPassword(
    ports,
    recipient,
    currentPasswordFormat(ports),
    request,
    createMeta(ports, { spoolId, recipient }, reason),
  );
  await catchUp(ports);
  // The account was just closed, so a retry creates a new one.
  return result.kind === 'done'
    ? result.account
    : ensureAccount(ports, { spoolId, sender, recipient, reset: false, signIn });
}

async function createAccount(
  ports: AccountPorts,
  { spoolId, sender, recipient }: Pick<MailboxRequest, 'spoolId' | 'sender' | 'recipient'>,
  { needsPassword }: { needsPassword: boolean },
): Promise<WebmailAccount> {
  const { models, nowMs } = ports;
  const { policy } = models.pdf;
  const days = policy.registration.expiresAfterDays;
  const invitedUntil = policy.selfRegistration && needsPassword ? nowMs() + days * DAY_MS : null;
  const firstMessage: FirstMessage = {
    spoolId,
    sender,
    invitedUntil,
    isCodeOnly: needsPassword ? undefined : true,
  };
  // An invitation's password is in a link. A password that is given to nobody must not lock the mailbox key.
  const format = currentPasswordFormat(ports);
  const passwordFormat: PasswordFormat =
    invitedUntil === null ? { ...format, isShort: !needsPassword || format.isShort } : policy;
  const openWith = (suffix: string) =>
    openAccount(
      ports,
      { address: recipient, suffix },
      passwordFormat,
      firstMessage,
      createMeta(ports, { spoolId, recipient }, 'first mail'),
    );
  const suffix = await chooseAccountSuffix(ports, recipient, sender);
  return openWith(suffix).catch(async (error: unknown) => {
    const nextSuffix = await chooseAccountSuffix(ports, recipient, sender);
    const wentOffline = isLogUnavailable(error) && !isOfflineSuffix(suffix) && isOfflineSuffix(nextSuffix);
    if (!wentOffline) throw error;
    return openWith(nextSuffix);
  });
}

const createMeta = (
  { node, nowMs }: AccountPorts,
  { spoolId, recipient }: Pick<MailboxRequest, 'spoolId' | 'recipient'>,
  reason: string,
) => nodeMeta(node, `webmail|${reason}|${spoolId}|${recipient}`, reason, nowMs());

/** The suffix of a new account. Gateways that have a majority all choose the same one, and so open only one account. */
async function chooseAccountSuffix(
  { models, ledger }: PasswordDeliveryPorts,
  address: string,
  sender: string,
): Promise<string> {
  if ((await ledger.offline.status()).active) return offlineSuffix(randomBytes(16).toString('hex'));
  const accounts = models.webmail.listAccounts(address);
  // The servers keep the closed mailboxes of an erased address.
  const erased = models.erasures
    .listPseudonyms(address)
    .flatMap((pseudonym) => models.webmail.listAccounts(pseudonym));
  // Opening a closed account's stream again deletes its messages.
  const isTaken = (account: WebmailAccount): boolean =>
    account.status === 'open' || (account.opened > 0 && !isAccountFor(models, account, sender));
  if (erased.length === 0 && !accounts.some((account) => account.suffix === '' && isTaken(account)))
    return '';
  return derivedSuffix(hash('sha256', [...erased, ...accounts].map(({ name }) => name).join()));
}

/**
 * "Forgot password?": asks a sender to issue a new password, and issues it on confirmation. It goes to the sender or
 * to the messenger, and never through the webmail server or the recipient's mailbox. Nor does it go by SMS: whoever has the
 * recipient's phone can make the request. With content protection, the sender is referred to an operator instead.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import {
  passwordIssuedNotice,
  passwordReferralNotice,
  passwordRequestNotice,
} from '#domain/partners/webmail/sign-in-notices.ts';
import { accountStream, hasPassword, type WebmailAccount } from '#domain/partners/webmail/webmail-account.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import { getAddressLanguage } from '#node/mail/notices/address-language.ts';
import { sendNotice } from '#node/mail/notices/send-notice.ts';
import type { WriteSystemMail } from '#node/mail/notices/system-mail.ts';
import { getWebmailUrl } from '#node/partners/page-kit/branding.ts';
import { openJsonToken } from '#node/partners/pdf-passwords/link-token.ts';
import {
  REQUEST_PASSWORD_RESET,
  RESET_PASSWORD,
  RESET_PATH,
} from '#node/partners/webmail/protocol/sign-in-requests.ts';
import { resetPassword } from '#node/partners/webmail-accounts/new-password.ts';
import { currentPasswordFormat } from '#node/partners/webmail-accounts/server-features.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { PdfKeysPort } from '#node/pki/keys/restricted-ports.ts';
import { boundedCache } from '#node/platform/runtime/bounded-cache.ts';
import { catchUp } from '#node/storage/ledger/models-feed.ts';
import { currentAccounts, isAccountFor } from '#projections/webmail-owners.ts';
import { deliverMailboxPassword, type PasswordDeliveryPorts } from './deliver-password.ts';
import { findGrantAccount, MIN_RESPONSE_MS } from './serve-codes.ts';
import { defineHandler, type RequestHandler } from './serve-requests.ts';

const LINK_VALID_DAYS = 7;
/** Anyone who knows an address can ask, so each gateway writes to the sender at most this often. */
const REQUEST_INTERVAL_MS = 12 * HOUR_MS;
const REQUESTS_MAX = 100_000;

const tokenSchema = z.strictObject({
  kind: z.literal('webmail-reset'),
  mailbox: z.string(),
  sender: z.string(),
  /** The version of the password to replace, which makes the token single-use. */
  password: z.number(),
  untilMs: z.number(),
});

type ResetToken = z.infer<typeof tokenSchema>;

type Ports = PasswordDeliveryPorts &
  Pick<MailContext, 'hostname' | 'layout'> & {
    readonly keys: Pick<KeysPort, 'sealToken' | 'openToken'>;
    readonly pdfKeys: Pick<PdfKeysPort, 'signInSecret'>;
    readonly write: WriteSystemMail;
  };

export function forgottenPasswordHandlers(ports: Ports): RequestHandler[] {
  const { models, nowMs } = ports;
  const requestedAtMs = boundedCache<number>(REQUESTS_MAX);

  /** Returns false if there is nobody to ask. */
  async function requestReset(account: WebmailAccount | null, sender: string): Promise<boolean> {
    const url = getWebmailUrl(models, sender);
    if (account?.status !== 'open' || url === null || models.users.findDomain(sender) === null) return false;
    const key = `${account.name} ${account.password} ${sender}`;
    if (Math.abs(nowMs() - (requestedAtMs.get(key) ?? 0)) < REQUEST_INTERVAL_MS) return true;
    requestedAtMs.set(key, nowMs());
    await sendResetRequest(ports, account, sender, url).catch((error: unknown) => {
      requestedAtMs.set(key, 0);
      throw error;
    });
    return true;
  }

  return [
    defineHandler(REQUEST_PASSWORD_RESET, async ({ address, grant }) => {
      if (grant) {
        const grantedAccount = await findGrantAccount(ports, grant);
        // The new password opens all messages, so it stays with the account's organisation.
        const isForeign = grantedAccount !== null && !isAccountFor(models, grantedAccount, grant.sender);
        return {
          isAsked: await requestReset(grantedAccount, isForeign ? grantedAccount.sender : grant.sender),
        };
      }
      // Someone who has only ever used codes has no password to forget.
      const requests = currentAccounts(models, address)
        .filter(hasPassword)
        .map((account) => requestReset(account, account.sender));
      await Promise.all([...requests, sleep(MIN_RESPONSE_MS)]);
      return { isAsked: true };
    }),

    defineHandler(RESET_PASSWORD, async ({ token: sealed, isConfirmed }) => {
      const token = await openJsonToken(ports.keys, 'pdf-session', sealed, tokenSchema);
      const account = token && models.webmail.findAccountByName(token.mailbox);
      if (!token || account?.status !== 'open' || nowMs() > token.untilMs)
        return { kind: 'expired' } as const;
      if (models.approvals.protectsContent || !isAccountFor(models, account, token.sender))
        return { kind: 'expired' } as const;
      const addresses = { address: account.address, sender: token.sender };
      // If the new password could not be passed on, confirming again repeats that step.
      const isOwnReset = account.spoolId === resetId(token) && account.sender === token.sender;
      const isRetry = isConfirmed && isOwnReset && account.chosenAt === null;
      if (account.password !== token.password && !isRetry) return { kind: 'replaced', ...addresses } as const;
      return {
        kind: isConfirmed ? await issuePassword(ports, account, token) : 'open',
        ...addresses,
      } as const;
    }),
  ];
}

/** A password records the spool id of the message that it was generated for. A reset has no message, and uses this id. */
const resetId = ({ password }: ResetToken): string => `webmail.0.reset-${password}`;

async function sendResetRequest(
  ports: Ports,
  account: WebmailAccount,
  sender: string,
  url: string,
): Promise<void> {
  const { models, keys, node, nowMs } = ports;
  const { name: mailbox, password, address } = account;
  const untilMs = nowMs() + LINK_VALID_DAYS * DAY_MS;
  const token: ResetToken = { kind: 'webmail-reset', mailbox, sender, password, untilMs };
  const sealed = await keys.sealToken({ purpose: 'pdf-session', data: Buffer.from(JSON.stringify(token)) });
  const link = `${url.replace(/\/+$/, '')}/${RESET_PATH}/${sealed}`;
  const language = getAddressLanguage(models, sender);
  await sendNotice(ports, {
    id: `webmail password request ${mailbox} ${untilMs}`,
    spoolId: `${node}.0.webmail-account`,
    kind: 'passwordRequest',
    language,
    to: sender,
    content: models.approvals.protectsContent
      ? passwordReferralNotice(language, address)
      : passwordRequestNotice(language, { address, link, days: LINK_VALID_DAYS }),
  });
}

async function issuePassword(
  ports: Ports,
  { address }: WebmailAccount,
  token: ResetToken,
): Promise<'emailed' | 'handedOver'> {
  const { models, pdfKeys, node, nowMs } = ports;
  const { sender, mailbox } = token;
  const requestId = `webmail|forgotten|${mailbox}|${token.password}`;
  const meta = {
    requestId,
    actor: `sender/${sender}`,
    reason: 'the recipient asked for a new password',
    atMs: nowMs(),
  };
  const options = { by: 'sender', spoolId: resetId(token), sender, reopen: false } as const;
  const result = await resetPassword(ports, address, currentPasswordFormat(ports), options, meta);
  if (result.kind === 'refused') throw new Error('the account was closed');
  const { account } = result;
  await catchUp(ports);
  if (!(await deliverMailboxPassword(ports, account, sender)))
    throw new Error('the messenger did not accept the password');
  if (models.webmail.findAccountByName(account.name)?.handedOver) return 'handedOver';
  const password = await pdfKeys.webmailPassword({
    stream: accountStream(account),
    version: account.password,
  });
  const language = getAddressLanguage(models, sender);
  await sendNotice(ports, {
    id: requestId,
    spoolId: `${node}.0.webmail-account`,
    kind: 'passwordIssued',
    language,
    to: sender,
    traceFields: { purpose: 'password', sender, recipient: address },
    content: passwordIssuedNotice(language, { address, password }),
  });
  return 'emailed';
}

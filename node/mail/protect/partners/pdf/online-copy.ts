/** Decides whether a PDF message is also stored in webmail, and what can be done with it there (ADR 0012). */

import { DAY_MS } from '#domain/kernel/time-units.ts';
import { pdfUsername } from '#domain/partners/pdf/pdf-pair.ts';
import { repliesInWebmail } from '#domain/partners/pdf/pdf-policy.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import type { PdfOnline, PdfPasswordRequest } from '#node/mail/pipeline/contracts/passwords.ts';
import { getPortalUrl, getWebmailUrl } from '#node/partners/page-kit/branding.ts';
import { type PdfLink, sealLink } from '#node/partners/pdf-passwords/link-token.ts';
import { serversSupportSignInMethods } from '#node/partners/webmail-accounts/server-features.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { PdfKeysPort } from '#node/pki/keys/restricted-ports.ts';
import { getCurrentAccountForSender } from '#projections/webmail-owners.ts';

interface Ports extends Pick<MailContext, 'models' | 'layout'> {
  readonly keys: Pick<KeysPort, 'sealToken'>;
  readonly pdfKeys: Pick<PdfKeysPort, 'signInSecret'>;
}

/** Copies of the external user's own replies are not stored. */
export async function planOnlineCopy(
  ports: Ports,
  { sender, recipient, pairSender, receivedAtMs, signIn, filesSignIn }: PdfPasswordRequest,
  link: Omit<PdfLink, 'v'>,
  password: number,
): Promise<PdfOnline | null> {
  const { models, keys, pdfKeys } = ports;
  const { pdf, webmail } = models;
  const { readOnline = false, singleSignIn = false } = pdf.policy;
  const url = getWebmailUrl(models, sender);
  const servers = webmail.servers().map(({ name }) => name);
  const hasButton = readOnline || singleSignIn;
  if (!(hasButton || filesSignIn) || pairSender !== null || url === null || servers.length === 0) return null;
  const expiresWithReplyLink = hasButton && getPortalUrl(models, sender) !== null;
  const methods = filesSignIn ?? signIn;
  const { status, invitedUntil } = getCurrentAccountForSender(models, recipient, sender);
  // An invitation's password is in an email.
  const isInvited = status === 'open' && invitedUntil !== null;
  // Without a code, an account would only mean a second password.
  const allowsCode = methods.some((method) => method !== 'password');
  const usesOpenAccount = status === 'open' && (singleSignIn || filesSignIn !== undefined);
  const hasAccountCopy = !isInvited && (allowsCode || usesOpenAccount);
  return {
    servers,
    url,
    hasButton,
    untilMs: expiresWithReplyLink ? link.expiresAtMs : receivedAtMs + webmail.policy.keepDays * DAY_MS,
    allowsReply: repliesInWebmail(pdf.policy),
    username: pdfUsername(link.sender, link.recipient),
    proof: await sealLink(keys, 'pdf-reply', { ...link, subject: '', details: { password } }),
    // The secret is created on first use, which needs a writable event log.
    linkKey: serversSupportSignInMethods(ports)
      ? await pdfKeys.signInSecret({ purpose: 'links' }).catch(() => null)
      : null,
    accountSignIn: hasAccountCopy ? methods : null,
  };
}

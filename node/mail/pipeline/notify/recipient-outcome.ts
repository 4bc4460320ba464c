/**
 * Describes what one recipient received and how they get their password, for the notice to the sender.
 * The messenger is an external service, such as an SMS gateway, that delivers passwords to recipients.
 */

import type { ProtectedMail } from '#domain/mail/stages.ts';
import { detectWholeEncryption } from '#domain/mail/structure/whole-encryption.ts';
import type { NoticePassword, RecipientOutcome } from '#domain/partners/webmail/sender-notice.ts';
import type { RecipientFacts } from '#domain/policy/facts.ts';
import type { Copy } from '#domain/policy/planning/plan.ts';
import { includesReason } from '#domain/policy/reasons.ts';
import { filesUsePdfPassword, getMailboxSignInMethods } from '#domain/policy/steps/sign-in.ts';
import type { RecipientResult } from '#node/mail/pipeline/contracts/report.ts';
import type {
  MailboxAccess,
  PdfAccess,
  RewrittenMail,
} from '#node/mail/pipeline/contracts/rewritten-mail.ts';

export type MessageWithoutNotices = Omit<ProtectedMail, 'notices'>;

export type Access = Pick<RewrittenMail, 'passwords' | 'mailboxes' | 'numberOutcome'>;

/** The outcome for a recipient, from their own copy or else the last redirected one. */
export function toRecipientOutcome(
  recipient: string,
  { quarantined, bounced, copies }: RecipientResult,
  message: MessageWithoutNotices,
  { passwords, mailboxes }: Access,
): RecipientOutcome {
  const mailbox = mailboxes.get(recipient);
  const pdf = passwords.get(recipient);
  const deferral = [mailbox, pdf].find((entry) => entry?.response.kind === 'deferred')?.response;
  if (deferral?.kind === 'deferred') {
    return deferral.reason === 'registration'
      ? { kind: 'registration', until: deferral.untilMs }
      : { kind: 'waiting' };
  }
  if (quarantined?.questionWait) return { kind: 'asked' };
  if (quarantined || bounced) {
    const pdfPassword = pdf && describePdfPassword(pdf);
    const mailboxPassword = mailbox && describeMailboxPassword(mailbox);
    return {
      kind: quarantined ? 'held' : 'returned',
      futurePassword: pdfPassword?.kind === 'disclosed' ? pdfPassword : undefined,
      futureMailboxPassword: mailboxPassword?.kind === 'disclosed' ? mailboxPassword : undefined,
    };
  }
  const outgoingCopy = copies.find(({ copy }) => copy.deliverTo === recipient) ?? copies.at(-1);
  if (!outgoingCopy) return { kind: 'deleted' };
  const linkedFiles = outgoingCopy.copy.linksFiles && mailbox ? describeMailboxPassword(mailbox) : null;
  const isWithPdf = copies.some(({ copy }) => filesUsePdfPassword(copy)) && pdf?.mailbox !== undefined;
  const signIn =
    outgoingCopy.copy.linksFiles || outgoingCopy.copy.protection.encrypt === 'webmail'
      ? getMailboxSignInMethods(outgoingCopy.copy)
      : [];
  const codes = signIn.includes('password') ? signIn.filter((method) => method !== 'password') : [];
  return {
    ...toDeliveryOutcome(outgoingCopy, message, pdf, mailbox),
    codes: mailbox ? codes : undefined,
    files: linkedFiles ?? (isWithPdf ? { kind: 'pdf' } : undefined),
    hasUntrustedKey: hasUntrustedKey(outgoingCopy.copy, message.recipientFacts.get(recipient)),
  };
}

/** Explains why a reply to a signed or encrypted message has become a PDF or a webmail message. */
function hasUntrustedKey({ protection }: Copy, recipient: RecipientFacts | undefined): boolean {
  const { encrypt, preferred = [] } = protection;
  if (!recipient || (encrypt !== 'pdf' && encrypt !== 'webmail')) return false;
  return preferred.some(
    (method) =>
      (method === 'smime' || method === 'openpgp') &&
      includesReason(recipient.impossibleBecause[method], 'unusable.not-trusted'),
  );
}

function toDeliveryOutcome(
  outgoingCopy: MessageWithoutNotices['outgoing'][number],
  message: MessageWithoutNotices,
  pdf: PdfAccess | undefined,
  mailbox: MailboxAccess | undefined,
): RecipientOutcome {
  const { encrypt, sign } = outgoingCopy.copy.protection;
  if (encrypt === 'pdf' && pdf) return { kind: 'pdf', password: describePdfPassword(pdf) };
  if (encrypt === 'webmail' && mailbox)
    return { kind: 'webmail', password: describeMailboxPassword(mailbox) };
  if (outgoingCopy.zone === 'inside') return { kind: 'inside' };
  const kind =
    encrypt === 'smime' || encrypt === 'openpgp' || encrypt === 'tls'
      ? encrypt
      : detectSenderEncryption(message);
  // An S/MIME signature inside OpenPGP is removed if it is opaque, and otherwise not shown.
  const { isSigned, clientSignature } = message.facts;
  const keepsClientSignature = isSigned && !(encrypt === 'openpgp' && clientSignature === 'smime');
  return { kind, isSigned: sign !== null || keepsClientSignature };
}

export function describePdfPassword({ response, password }: PdfAccess): NoticePassword {
  if (response.kind !== 'ready' || response.origin === 'chosen') return { kind: 'chosen' };
  const { issuedAtMs } = response;
  if (password === null || !response.isNew)
    return issuedAtMs === undefined ? { kind: 'known' } : { kind: 'dated', issuedAtMs };
  if (response.origin === 'stated') return { kind: 'stated' };
  if (response.delivery !== 'sender') return { kind: response.delivery };
  return { kind: 'disclosed', text: password, isRenewed: response.isRenewed };
}

export function describeMailboxPassword({ response, password }: MailboxAccess): NoticePassword {
  if (response.kind === 'ready' && response.isCodeOnly && !response.isNew) return { kind: 'code' };
  if (response.kind !== 'ready' || response.hasOwnPassword) return { kind: 'chosen' };
  if (!response.isNew) return { kind: 'given' };
  if (password === null) return { kind: response.delivery === 'sms' ? 'sms' : 'messenger' };
  return { kind: 'disclosed', text: password, isRenewed: response.isRenewed };
}

/** A message that the author's client encrypted is not encrypted again. */
const detectSenderEncryption = ({ octets, entity }: MessageWithoutNotices): 'smime' | 'openpgp' | 'clear' =>
  detectWholeEncryption(octets, entity) ?? 'clear';

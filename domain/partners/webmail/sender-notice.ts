/**
 * The notice to a sender: how the message was delivered to each recipient, what is still waiting, and any new password.
 * Pure.
 *
 * It goes only to the sender's internal address, and quotes only the message's subject and date.
 */

import type { Language } from '#domain/kernel/language.ts';
import { formatContentExplanation } from '#domain/partners/notices/content-explanation.ts';
import { formatDay, formatZonedTime } from '#domain/partners/notices/date-format.ts';
import { formatNoticeSubject } from '#domain/partners/notices/notice-subject.ts';
import { applyCustomText, type NoticeText } from '#domain/partners/notices/notice-template.ts';
import { type NumberOutcome, numberOutcomeText } from '#domain/partners/sms/subject-command.ts';
import type { ContentFinding } from '#domain/policy/content-facts.ts';
import type { NoticeContent } from '../notices/notice-content.ts';
import { noticeTexts } from '../notices/notice-texts.ts';
import { groupDigits, type PasswordProblem } from '../pdf/password-form.ts';
import type { OnlinePart } from './message-status.ts';
import { type RecallLinks, recallButtons } from './recall-notices.ts';

export type RecipientOutcome = Outcome & {
  /** The password for attachments that were delivered separately through webmail. */
  readonly files?: NoticePassword;
  /** A new PDF password whose message was not sent. Later messages use it, and do not disclose it. */
  readonly futurePassword?: DisclosedPassword;
  /** The same for a webmail password. */
  readonly futureMailboxPassword?: DisclosedPassword;
  /** The kinds of one-time code with which the recipient can open the copy in their account instead of using the password. */
  readonly codes?: readonly ('sms' | 'email')[];
  /** The rule would have preferred the recipient's key, but it is not trusted yet. */
  readonly hasUntrustedKey?: boolean;
  /** The sender asked for a proof of delivery, and none will come although the message is delivered. */
  readonly lacksProof?: boolean;
  /** With the usual method, the message would have been too large for the next hop. */
  readonly wasTooLarge?: boolean;
};

/** How the message was sent to one recipient, or why it was not. */
type Outcome =
  | { readonly kind: 'pdf' | 'webmail'; readonly password: NoticePassword }
  /** `inside`: delivered internally. `returned`: bounced. `held`: quarantined. `asked`: it waits for the sender's answer. */
  | { readonly kind: 'inside' | 'returned' | 'held' | 'asked' | 'deleted' }
  | { readonly kind: 'smime' | 'openpgp' | 'tls' | 'clear'; readonly isSigned: boolean }
  /** The recipient was asked to choose a password; `until` in milliseconds since 1970. */
  | { readonly kind: 'registration'; readonly until: number }
  /** The event log cannot accept a new password right now, or the messenger (such as an SMS gateway) is not responding. */
  | { readonly kind: 'waiting' };

export type NoticePassword =
  /** The notice contains the password. `isRenewed`: it replaces an earlier one. */
  | { readonly kind: 'disclosed'; readonly text: string; readonly isRenewed: boolean }
  /** An existing password that may not be the last one that the sender or recipient got. `issuedAtMs` identifies it. */
  | { readonly kind: 'dated'; readonly issuedAtMs: number }
  /** The recipient already has the password, or gets it another way. `stated`: the sender gave it in the subject. */
  | { readonly kind: 'known' | 'pdf' | 'code' | 'given' | 'messenger' | 'sms' | 'chosen' | 'stated' };

export interface SenderNotice {
  readonly language: Language;
  /** The message's subject without commands; may be empty. */
  readonly subject: string;
  /** In the sender's local time. */
  readonly sentAt: string;
  readonly timeZone?: string;
  readonly recipients: readonly { readonly address: string; readonly outcome: RecipientOutcome }[];
  /** Why the password given in the subject was rejected. */
  readonly subjectPasswordProblem: PasswordProblem | null;
  /** Both sides of a partition have issued a PDF password, and the notice discloses the one that applies. */
  readonly hasPasswordConflict?: boolean;
  /** The From address, if the message was sent unsigned because its author may not sign as that address. */
  readonly notSignedAs?: string | undefined;
  /** An attached message is still encrypted for its original recipients. */
  readonly forwardsEncryptedMessage?: boolean;
  /** The outcome for a mobile number in the subject. */
  readonly numberOutcome?: NumberOutcome | null;
  /** The custom text of the sender's mail domain. */
  readonly customText?: NoticeText | undefined;
  /** The findings of content rules, if they decided the outcome. */
  readonly findings?: readonly ContentFinding[];
  /** The message was encrypted because its subject repeats the hidden subject of an earlier message. */
  readonly repeatsSubject?: boolean;
  /** Set on the last notice about content findings before such notices are paused. */
  readonly pausedUntilMs?: number | undefined;
  /** Set on a user's one notice about encryption, which says how to recall later messages. */
  readonly firstNotice?: { readonly hasWebmail: boolean } | undefined;
  /** Absent if nothing can be recalled. */
  readonly recall?: RecallOffer | undefined;
  /** Why the subject's expiry command was not applied, or not to every recipient. */
  readonly expiryProblem?: 'invalid' | 'onlyWebmail' | undefined;
}

export interface RecallOffer {
  /** Null if the only way is to reply to the notice. */
  readonly links: RecallLinks | null;
  /** The parts that cannot be recalled, because the recipients also got an email. */
  readonly parts: readonly OnlinePart[];
  /** When the message leaves webmail, in the sender's local time. */
  readonly expiresAt: string | null;
}

export function buildSenderNotice(notice: SenderNotice): NoticeContent {
  const { language, sentAt: date, recall, firstNotice } = notice;
  const t = noticeTexts(language);
  const subject = truncate(notice.subject);
  // The value of `{recipients}`. It also holds all notes, so that a custom text cannot omit them.
  const recipients = [
    notice.recipients.map(({ address, outcome }) => recipientText(notice, address, outcome)).join('\n\n'),
    ...contentTexts(notice),
    ...remarkTexts(notice),
    ...(firstNotice ? firstNoticeTexts(language, firstNotice) : recallTexts(language, recall)),
  ].join('\n\n');
  const quotedSubject = subject === '' ? '' : t('quotedSubject', { subject });
  const greeting = t(firstNotice ? 'firstNotice.greeting' : 'sender.greeting', { quotedSubject, date });
  const addresses = notice.recipients.map(({ address }) => address);
  const named = { subject, recipients: addresses, sentAt: date };
  const builtIn = {
    subject: formatNoticeSubject(language, t(chooseTitleKey(notice)), named),
    // The closing asks the sender not to reply, which would contradict the hint on recalling.
    text: [greeting, recipients, ...(recall ? [] : [t('sender.closing')])].join('\n\n'),
  };
  const content = applyCustomText(notice.customText, builtIn, { recipients, subject, date });
  if (!recall?.links) return content;
  const buttons = recallButtons(language, recall.links, 'recall');
  // The first notice has already described a way that works by email.
  return firstNotice
    ? { ...content, buttons: buttons.slice(0, 1), details: t('firstNotice.details') }
    : { ...content, buttons, details: t('recallOffer.details') };
}

function firstNoticeTexts(language: Language, { hasWebmail }: { readonly hasWebmail: boolean }): string[] {
  const t = noticeTexts(language);
  return [t('firstNotice.once'), t(hasWebmail ? 'firstNotice.recall' : 'firstNotice.noRecall')];
}

function chooseTitleKey(notice: SenderNotice) {
  const { pdfPasswords, mailboxPasswords } = listDisclosedPasswords(notice);
  if (pdfPasswords.length + mailboxPasswords.length > 0) return 'sender.passwordSubject';
  if (notice.notSignedAs) return 'sender.unsignedSubject';
  return isAnyEncrypted(notice) ? 'sender.subject' : 'sender.plainSubject';
}

/** The remarks on the signature, the passwords and the subject commands. */
function remarkTexts(notice: SenderNotice): string[] {
  const { language, notSignedAs, numberOutcome, subjectPasswordProblem, expiryProblem } = notice;
  const t = noticeTexts(language);
  const { pdfPasswords, mailboxPasswords } = listDisclosedPasswords(notice);
  const texts: string[] = [];
  if (notSignedAs) texts.push(t('sender.notSignedAs', { address: notSignedAs }));
  if (notice.forwardsEncryptedMessage) texts.push(t('sender.forwardedEncrypted'));
  if (pdfPasswords.length + mailboxPasswords.length > 0)
    texts.push(passwordInstructions(language, pdfPasswords, mailboxPasswords));
  if (notice.hasPasswordConflict) texts.push(t('sender.conflict'));
  if (pdfPasswords.some(({ isRenewed }) => isRenewed)) texts.push(t('sender.renewed'));
  if (mailboxPasswords.some(({ isRenewed }) => isRenewed)) texts.push(t('sender.renewedMailbox'));
  if (numberOutcome) texts.push(numberOutcomeText(language, numberOutcome));
  if (subjectPasswordProblem) texts.push(t(`sender.subjectPasswordRejected.${subjectPasswordProblem}`));
  if (expiryProblem) texts.push(t(`recallOffer.expiryProblems.${expiryProblem}`));
  return texts;
}

function contentTexts(notice: SenderNotice): string[] {
  const { language, findings = [], repeatsSubject, pausedUntilMs, timeZone = 'UTC' } = notice;
  if (findings.length === 0) return repeatsSubject ? [noticeTexts(language)('content.repeatedSubject')] : [];
  const explanation = formatContentExplanation(language, findings);
  if (pausedUntilMs === undefined) return [explanation];
  const time = formatZonedTime(pausedUntilMs, language, timeZone);
  return [explanation, noticeTexts(language)('content.pause', { time })];
}

function recallTexts(language: Language, offer: RecallOffer | undefined): string[] {
  if (!offer) return [];
  const { links, parts, expiresAt } = offer;
  const t = noticeTexts(language);
  return [
    ...(links && expiresAt ? [t('recallOffer.expires', { time: expiresAt })] : []),
    [
      t(links ? 'recallOffer.lead' : 'sender.recallHint'),
      ...parts.map((part) => t(`recallOffer.stays.${part}`)),
    ].join(' '),
  ];
}

type DisclosedPassword = Extract<NoticePassword, { kind: 'disclosed' }>;

function listDisclosedPasswords({ recipients }: SenderNotice): {
  pdfPasswords: DisclosedPassword[];
  mailboxPasswords: DisclosedPassword[];
} {
  const isDisclosed = (password: NoticePassword | undefined): password is DisclosedPassword =>
    password?.kind === 'disclosed';
  const passwordsByKind = (kind: 'pdf' | 'webmail'): NoticePassword[] =>
    recipients.flatMap(({ outcome }) => (outcome.kind === kind ? [outcome.password] : []));
  const futurePasswords = recipients.map(({ outcome }) => outcome.futurePassword);
  const otherMailboxPasswords = recipients.flatMap(({ outcome }) => [
    outcome.files,
    outcome.futureMailboxPassword,
  ]);
  return {
    pdfPasswords: [...passwordsByKind('pdf'), ...futurePasswords].filter(isDisclosed),
    mailboxPasswords: [...passwordsByKind('webmail'), ...otherMailboxPasswords].filter(isDisclosed),
  };
}

function passwordInstructions(
  language: Language,
  pdfPasswords: readonly DisclosedPassword[],
  mailboxPasswords: readonly DisclosedPassword[],
): string {
  const t = noticeTexts(language);
  const isDigits = ({ text }: DisclosedPassword): boolean => groupDigits(text) !== null;
  // Webmail ignores case and spaces in a generated password; a PDF reader does not.
  const mustBeExact = !pdfPasswords.every(isDigits);
  return [
    t('sender.sharePassword'),
    ...(pdfPasswords.length > 0
      ? [t('sender.passwordReused'), t(mustBeExact ? 'sender.enterExactly' : 'sender.enterDigits')]
      : []),
    ...(mailboxPasswords.length > 0 ? [t('sender.passwordTemporary')] : []),
  ].join(' ');
}

const isAnyEncrypted = ({ recipients }: SenderNotice): boolean =>
  recipients.some(({ outcome: { kind } }) =>
    ['pdf', 'webmail', 'smime', 'openpgp', 'registration', 'waiting'].includes(kind),
  );

function recipientText(
  { language, timeZone }: SenderNotice,
  address: string,
  outcome: RecipientOutcome,
): string {
  const t = noticeTexts(language);
  const { files, futurePassword, futureMailboxPassword, codes = [] } = outcome;
  const passwords = [
    ['sender.futurePdf', futurePassword],
    ['sender.futureMailbox', futureMailboxPassword],
    ['sender.files', files],
  ] as const;
  const passwordLines = passwords.flatMap(([key, password]) =>
    password ? `${t(key)} ${passwordText(language, password, timeZone)}` : [],
  );
  const byCode = codes.map((method) => t(`sender.alsoByCode.${method}`));
  const keyHint = outcome.hasUntrustedKey ? [t('sender.untrustedKey')] : [];
  const sizeHint = outcome.wasTooLarge ? [t('sender.tooLarge')] : [];
  const proofHint = outcome.lacksProof ? [t('sender.noProof')] : [];
  const lines = [
    outcomeText(language, outcome, timeZone),
    ...passwordLines,
    ...byCode,
    ...keyHint,
    ...sizeHint,
    ...proofHint,
  ];
  return [address, ...lines].join('\n    ');
}

function outcomeText(language: Language, outcome: RecipientOutcome, timeZone?: string): string {
  const t = noticeTexts(language);
  if (outcome.kind === 'pdf' || outcome.kind === 'webmail')
    return `${t(`sender.${outcome.kind}`)} ${passwordText(language, outcome.password, timeZone)}`;
  if (outcome.kind === 'registration')
    return t('sender.registration', { until: formatDay(outcome.until, language, timeZone) });
  const text = t(`sender.outcomes.${outcome.kind}`);
  return 'isSigned' in outcome && outcome.isSigned ? `${text} ${t('sender.signed')}` : text;
}

function passwordText(language: Language, password: NoticePassword, timeZone = 'UTC'): string {
  const t = noticeTexts(language);
  if (password.kind === 'dated')
    return t('sender.passwordIs.dated', { date: formatZonedTime(password.issuedAtMs, language, timeZone) });
  if (password.kind !== 'disclosed') return t(`sender.passwordIs.${password.kind}`);
  const text = t('sender.password', { password: password.text });
  const spoken = groupDigits(password.text);
  return spoken === null ? text : `${text}\n    ${t('sender.readOut', { spoken })}`;
}

/** The beginning of a longer subject is enough to identify the message. */
const SUBJECT_CHARS_MAX = 100;

const truncate = (subject: string): string =>
  subject.length <= SUBJECT_CHARS_MAX
    ? subject
    : `${subject.slice(0, SUBJECT_CHARS_MAX).toWellFormed().trimEnd()}…`;

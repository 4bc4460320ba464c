/**
 * What the sender is told: the password of a first PDF, what waits for whom, and what each recipient got. Pure.
 *
 * Goes to the sender's inside address only. Of the mail it names subject and date, as the sender knows them.
 */

import type { Language } from '#domain/kernel/language.ts';
import { inOwnWords, type NoticeText } from '#domain/partners/notices/notice-template.ts';
import { dayInWords } from './date-words.ts';
import { NOTICE_TEXTS } from './notice-texts.ts';
import { type PasswordProblem, spokenDigits } from './password-form.ts';
import { TAKE_BACK_TEXTS } from './take-back-words.ts';

/** `files`: the password for attachments that went by webmail, apart from the mail. */
export type RecipientOutcome = Outcome & { readonly files?: NoticePassword };

/** How the mail left for one recipient, or why it did not. */
type Outcome =
  | { readonly kind: 'pdf' | 'webmail'; readonly password: NoticePassword }
  | { readonly kind: 'inside' | 'returned' | 'held' | 'deleted' }
  | { readonly kind: 'smime' | 'openpgp' | 'clear'; readonly isSigned: boolean }
  /** The partner was asked to choose a password; `until` in milliseconds since 1970. */
  | { readonly kind: 'registration'; readonly until: number }
  /** The log takes no new password now, or the messenger does not answer. */
  | { readonly kind: 'waiting' };

export type NoticePassword =
  /** `isRenewed`: the pair had another one before. */
  | { readonly kind: 'told'; readonly text: string; readonly isRenewed: boolean }
  /** The partner has it already, or knows it in another way. */
  | { readonly kind: 'known' | 'given' | 'messenger' | 'chosen' | 'stated' };

export interface SenderNotice {
  readonly language: Language;
  /** Of the mail, without commands; empty without one. */
  readonly subject: string;
  /** When it was written, on the sender's clock. */
  readonly writtenAt: string;
  readonly recipients: readonly { readonly address: string; readonly outcome: RecipientOutcome }[];
  /** What was wrong with the password that the subject stated. */
  readonly stated: PasswordProblem | null;
  /** Of the sender's mail domain. */
  readonly own?: NoticeText | undefined;
  /** By an answer to this notice. */
  readonly canTakeBack?: boolean;
}

export function senderNotice(notice: SenderNotice): { fromName: string; subject: string; text: string } {
  const texts = NOTICE_TEXTS[notice.language];
  const about = shortened(notice.subject);
  const { ofPdfs, ofMailboxes } = toldPasswords(notice);
  const told = ofPdfs.length + ofMailboxes.length > 0;
  const lines = notice.recipients.map(
    ({ address, outcome }) =>
      `${address}\n    ${outcomeText(notice.language, outcome)}${filesText(notice.language, outcome)}`,
  );
  const recipients = [
    lines.join('\n\n'),
    ...(told ? [howToTell(texts, ofPdfs, ofMailboxes)] : []),
    ...(ofPdfs.some(({ isRenewed }) => isRenewed) ? [texts.renewed] : []),
    ...(ofMailboxes.some(({ isRenewed }) => isRenewed) ? [texts.renewedMailbox] : []),
    ...(notice.stated ? [texts.statedRefused[notice.stated]] : []),
    ...(notice.canTakeBack ? [TAKE_BACK_TEXTS[notice.language]] : []),
  ].join('\n\n');
  const greeting = texts.greeting(about === '' ? '' : texts.named(about), notice.writtenAt);
  const title = told ? texts.passwordSubject : isAnyEncrypted(notice) ? texts.subject : texts.plainSubject;
  const builtIn = {
    subject: about === '' ? title : `${title}${notice.language === 'fr' ? ' : ' : ': '}${about}`,
    text: [greeting, recipients, ...(notice.canTakeBack ? [] : [texts.closing])].join('\n\n'),
  };
  const values = { recipients, subject: about, date: notice.writtenAt };
  return { fromName: texts.senderName, ...inOwnWords(notice.own, builtIn, values) };
}

type Told = Extract<NoticePassword, { kind: 'told' }>;

function toldPasswords({ recipients }: SenderNotice): { ofPdfs: Told[]; ofMailboxes: Told[] } {
  const isTold = (password: NoticePassword | undefined): password is Told => password?.kind === 'told';
  const of = (wanted: 'pdf' | 'webmail'): NoticePassword[] =>
    recipients.flatMap(({ outcome }) => (outcome.kind === wanted ? [outcome.password] : []));
  const ofFiles = recipients.map(({ outcome }) => outcome.files);
  return { ofPdfs: of('pdf').filter(isTold), ofMailboxes: [...of('webmail'), ...ofFiles].filter(isTold) };
}

function howToTell(
  texts: (typeof NOTICE_TEXTS)[Language],
  ofPdfs: readonly Told[],
  ofMailboxes: readonly Told[],
): string {
  const isDigits = ({ text }: Told): boolean => spokenDigits(text) !== null;
  // A mailbox takes capital letters and spaces as they come.
  const mustBeExact = !ofPdfs.every(isDigits);
  const areDigits = [...ofPdfs, ...ofMailboxes].every(isDigits);
  return [
    texts.howToTell,
    ...(ofPdfs.length > 0 ? [texts.worksOn] : []),
    ...(mustBeExact ? [texts.howToEnter] : areDigits ? [texts.howToEnterDigits] : []),
    ...(ofMailboxes.length > 0 ? [texts.worksOnce] : []),
  ].join(' ');
}

const isAnyEncrypted = ({ recipients }: SenderNotice): boolean =>
  recipients.some(({ outcome: { kind } }) =>
    ['pdf', 'webmail', 'smime', 'openpgp', 'registration', 'waiting'].includes(kind),
  );

function outcomeText(language: Language, outcome: RecipientOutcome): string {
  const texts = NOTICE_TEXTS[language];
  switch (outcome.kind) {
    case 'pdf':
    case 'webmail':
      return `${texts[outcome.kind]} ${passwordText(texts, outcome.password)}`;
    case 'registration':
      return texts.registration(dayInWords(outcome.until, language));
    case 'smime':
    case 'openpgp':
    case 'clear':
      return outcome.isSigned ? `${texts.ends[outcome.kind]} ${texts.signed}` : texts.ends[outcome.kind];
    case 'inside':
    case 'returned':
    case 'held':
    case 'deleted':
    case 'waiting':
      return texts.ends[outcome.kind];
  }
}

const filesText = (language: Language, { files }: RecipientOutcome): string => {
  const texts = NOTICE_TEXTS[language];
  return files ? `\n    ${texts.files} ${passwordText(texts, files)}` : '';
};

const passwordText = (texts: (typeof NOTICE_TEXTS)[Language], password: NoticePassword): string =>
  password.kind === 'told'
    ? `${texts.password(password.text)}${readOut(texts, password.text)}`
    : texts.passwordIs[password.kind];

function readOut(texts: (typeof NOTICE_TEXTS)[Language], password: string): string {
  const spoken = spokenDigits(password);
  return spoken === null ? '' : `\n    ${texts.readOut(spoken)}`;
}

/** Longer ones are found by their beginning. */
const SUBJECT_CHARS_MAX = 100;

const shortened = (subject: string): string =>
  subject.length <= SUBJECT_CHARS_MAX
    ? subject
    : `${subject.slice(0, SUBJECT_CHARS_MAX).toWellFormed().trimEnd()}…`;

/** The email that asks a sender about doubtful recipients, and the explanation in a bounce without a confirmation. Pure. */

import { sanitizeLine } from '#domain/formats/mime/subject.ts';
import type { Language } from '#domain/kernel/language.ts';
import { isolateBidi } from '#domain/kernel/text/bidi.ts';
import type { NoticeButton, NoticeContent } from '#domain/partners/notices/notice-content.ts';
import type { SenderQuestion } from '#domain/policy/questions.ts';
import { splitAtDifference } from './address-difference.ts';
import { describeDoubt, formatQuestion, formatSuggestion, questionTexts } from './question-texts.ts';

type LinkedQuestion = SenderQuestion & { readonly link: string };

interface QuestionNoticeInput {
  readonly language: Language;
  /** Empty if a rule hides it. */
  readonly subject: string;
  readonly isReminder: boolean;
  /** When the message bounces, formatted for the sender. */
  readonly expiresAt: string;
  /** At least one. */
  readonly questions: readonly LinkedQuestion[];
}

/** Send it as the kind `recipientQuestion`. */
export function buildQuestionNotice(input: QuestionNoticeInput): NoticeContent {
  const { language, isReminder, expiresAt, questions } = input;
  const t = questionTexts(language);
  const only = questions.length === 1 ? questions[0] : undefined;
  const title = only ? formatQuestion(language, only) : t('email.title');
  const subject = sanitizeLine(input.subject);
  const quotedSubject = subject === '' ? '' : t('email.quotedSubject', { subject: isolateBidi(subject) });
  const waiting =
    only?.topic === 'address'
      ? t('email.waitsForOne', { quotedSubject, recipient: only.recipient })
      : t('email.waitsForSeveral', { quotedSubject });
  const paragraphs = [
    title,
    ...questions.map((question) => explainQuestion(language, question, only === undefined)),
    `${waiting} ${t('email.deadline', { time: expiresAt })}`,
    // Keeps the sender from resending to everyone. The others may be in another SMTP transaction, and their outcome is not known.
    ...(questions.every(({ topic }) => topic === 'address') ? [t('email.others')] : []),
  ];
  return {
    subject: isReminder ? t('email.reminder', { title }) : title,
    text: paragraphs.join('\n\n'),
    buttons: questions.map((question) => toButton(language, question, only === undefined)),
  };
}

/** The sentences that follow the reason in a bounce. `command` confirms the recipient in the subject of a new message. */
export function explainUnconfirmed(
  language: Language,
  { question, command }: { readonly question: SenderQuestion; readonly command?: string | undefined },
): string {
  const t = questionTexts(language);
  const hasSuggestion = question.topic === 'address' && question.suggestion !== undefined;
  return [
    hasSuggestion ? formatQuestion(language, question) : describeDoubt(language, question),
    t(`bounce.correct.${question.topic}`),
    command === undefined
      ? t(`bounce.askAgain.${question.topic}`)
      : t(`bounce.confirm.${question.topic}`, { command }),
  ].join(' ');
}

/** Addresses start at the same column, so that the eye can compare them. */
function explainQuestion(language: Language, question: SenderQuestion, isOneOfSeveral: boolean): string {
  const t = questionTexts(language);
  if (question.topic === 'list') return `${describeDoubt(language, question)} ${t('useBcc')}`;
  const { recipient } = question;
  const suggestion = formatSuggestion(question);
  if (suggestion === undefined)
    return [...(isOneOfSeveral ? [recipient] : []), describeDoubt(language, question)].join('\n');
  const typed = splitAtDifference(recipient, suggestion).differing;
  const suggested = splitAtDifference(suggestion, recipient).differing;
  return [
    t('email.typed'),
    `  ${recipient}`,
    t('email.suggested'),
    `  ${suggestion}`,
    ...(typed && suggested ? [t('email.difference', { typed, suggested })] : []),
  ].join('\n');
}

function toButton(language: Language, question: LinkedQuestion, isOneOfSeveral: boolean): NoticeButton {
  const t = questionTexts(language);
  const url = question.link;
  if (!isOneOfSeveral) return { label: t('email.button.only'), url };
  return question.topic === 'list'
    ? { label: t('email.button.list'), url }
    : { label: t('email.button.address', { recipient: question.recipient }), url };
}

/** Puts the open questions about a message to its author: in one email with a link for each, or in the bounce. */

import { addressKey } from '#domain/formats/address/address.ts';
import { listBatvOriginals } from '#domain/formats/address/batv.ts';
import { removeCommands } from '#domain/formats/mime/subject.ts';
import type { Language } from '#domain/kernel/language.ts';
import { formatConfirmCommand } from '#domain/mail/confirmation-code.ts';
import { findOwningOrganisation, reportDomain } from '#domain/mail/notices/notice.ts';
import { buildQuestionNotice, explainUnconfirmed } from '#domain/mail/notices/question-notice.ts';
import type { BouncedRecipient, OutgoingNotice } from '#domain/mail/stages.ts';
import { formatZonedTime } from '#domain/partners/notices/date-format.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import { AWAITS_SENDER } from '#domain/policy/planning/quarantine-reason.ts';
import {
  EXPIRE_AFTER_MS,
  type QuestionWait,
  questionEmailKey,
  REMIND_AFTER_MS,
  type SenderQuestion,
} from '#domain/policy/questions.ts';
import type { FactsResponse } from '#node/mail/pipeline/contracts/facts.ts';
import { buildNoticeMessageId, type PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import { createCode } from '#node/mail/pipeline/plan/question-facts.ts';
import { questionId } from '#node/mail/questions/answers.ts';
import { createQuestionLink } from '#node/mail/questions/question-link.ts';
import { resolveTimeZone } from '#node/platform/config/time-zone.ts';
import { composeNotice } from './compose-notice.ts';
import type { MessageWithoutNotices } from './recipient-outcome.ts';

interface Asked extends Pick<MessageWithoutNotices, 'quarantined' | 'bounced'> {
  readonly notices: readonly OutgoingNotice[];
}

/** Returns the message's stopped recipients, completed with what they wait for or why they bounce. */
export async function askSender(
  message: MessageWithoutNotices,
  commandWords: ReadonlySet<string>,
  facts: FactsResponse,
  ports: PipelinePorts,
): Promise<Asked> {
  const plans = new Map(message.plans.map((plan) => [plan.recipient, plan]));
  const bounced: BouncedRecipient[] = [];
  for (const entry of message.bounced)
    bounced.push(await explainBounce(entry, plans.get(entry.recipient.address), message, facts, ports));
  const waiting = message.plans.filter(({ end }) => end.kind === 'hold' && end.reason === AWAITS_SENDER);
  const recipient = waiting[0] && message.recipientFacts.get(waiting[0].recipient);
  if (!recipient?.question) return { bounced, quarantined: message.quarantined, notices: [] };

  const { spoolId, told: notified = [] } = message.header; // legacy name
  const { askedAtMs } = recipient.question;
  const questions = new Map(
    waiting.flatMap((plan) =>
      listQuestions(plan).map((question) => [questionId(spoolId, question.topic, plan.recipient), question]),
    ),
  );
  const isNew = waiting.some((plan) => !message.recipientFacts.get(plan.recipient)?.firstDecision?.questions);
  const wasReminded = notified.includes('reminder');
  const isReminder = !isNew && !wasReminded && Date.now() >= askedAtMs + REMIND_AFTER_MS;
  const questionWait: QuestionWait = {
    ids: [...questions.keys()],
    remindAtMs: wasReminded || isReminder ? undefined : askedAtMs + REMIND_AFTER_MS,
    expiresAtMs: askedAtMs + EXPIRE_AFTER_MS,
  };
  const email = { questions: [...questions.values()], wait: questionWait, isReminder, commandWords };
  return {
    bounced,
    quarantined: message.quarantined.map((part) =>
      part.reason === AWAITS_SENDER ? { ...part, questionWait } : part,
    ),
    notices: isNew || isReminder ? [await composeQuestions(message, email, facts, ports)] : [],
  };
}

const listQuestions = ({ recipient, questions = [] }: RecipientPlan): SenderQuestion[] =>
  questions.map((question) => (question.topic === 'list' ? question : { ...question, recipient }));

interface QuestionEmail {
  readonly questions: readonly SenderQuestion[];
  readonly wait: QuestionWait;
  readonly isReminder: boolean;
  readonly commandWords: ReadonlySet<string>;
}

/** Only the author gets it: neither an assistant nor a leaver's successor may answer. */
async function composeQuestions(
  message: MessageWithoutNotices,
  { questions, wait, isReminder, commandWords }: QuestionEmail,
  { answerUrl: webmailUrl }: FactsResponse,
  ports: PipelinePorts,
): Promise<OutgoingNotice> {
  const { author } = message.facts;
  if (author === null || webmailUrl === undefined) throw new Error('there is no sender to ask');
  const { expiresAtMs } = wait;
  const language = message.senderLanguage ?? 'en';
  const isHidden = message.plans.some(({ asks }) => asks?.hidesSubject);
  const subject = isHidden ? '' : removeCommands(message.facts.subject, commandWords);
  const link = { webmailUrl, spoolId: message.header.spoolId, author, subject, expiresAtMs };
  const linked: (SenderQuestion & { link: string })[] = [];
  for (const question of questions)
    linked.push({ ...question, link: await createQuestionLink(ports.keys, { ...link, question }) });
  const expiresAt = formatZonedTime(expiresAtMs, language, resolveTimeZone(ports.settings));
  const recipients = message.header.envelope.recipients.map(({ address }) => address);
  const key = questionEmailKey(isReminder ? 'reminder' : 'question', recipients);
  const organisation = findOwningOrganisation(author, message.domainOwners);
  const chunks = await composeNotice(message, ports, {
    kind: 'recipientQuestion',
    language,
    from: `MAILER-DAEMON@${reportDomain(author, ports.settings.hostname, organisation)}`,
    to: author,
    content: buildQuestionNotice({ language, subject, isReminder, expiresAt, questions: linked }),
    messageId: buildNoticeMessageId(message, [key], ports),
  });
  const ruleNotices = isReminder ? (['reminder'] as const) : undefined;
  return { key, kind: 'notice', sender: null, to: author, zone: 'inside', chunks, ruleNotices };
}

/** The bounce goes to the envelope sender, so it has a suggestion only if that is the author. */
async function explainBounce(
  entry: BouncedRecipient,
  plan: RecipientPlan | undefined,
  { facts: { author, sender } }: MessageWithoutNotices,
  facts: FactsResponse,
  { keys }: PipelinePorts,
): Promise<BouncedRecipient> {
  if (!plan?.questions || author === null) return entry;
  const senders = sender === null ? [] : [sender, ...listBatvOriginals(sender)];
  const isAuthor = senders.some((address) => addressKey(address) === addressKey(author));
  const parts: Parameters<typeof explainUnconfirmed>[1][] = [];
  for (const question of listQuestions(plan))
    parts.push({
      question: isAuthor || question.topic === 'list' ? question : { ...question, suggestion: undefined },
      command: formatConfirmCommand(await createCode(author, question.topic, plan.recipient, facts, keys)),
    });
  const text = (language: Language): string =>
    parts.map((part) => explainUnconfirmed(language, part)).join(' ');
  return { ...entry, explanation: { en: text('en'), de: text('de'), nl: text('nl'), fr: text('fr') } };
}

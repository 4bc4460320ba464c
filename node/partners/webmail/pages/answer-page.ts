/**
 * The page on which a sender answers a question about a recipient. It states the answer and the message's state separately,
 * because an operator may have acted first. It never asks "Did you mean …?", to which *Send* would read as yes.
 */

import type { Language } from '#domain/kernel/language.ts';
import { splitAtDifference } from '#domain/mail/notices/address-difference.ts';
import { describeDoubt, formatSuggestion, questionTexts } from '#domain/mail/notices/question-texts.ts';
import { reportTexts } from '#domain/mail/notices/report-texts.ts';
import type { Answer, SenderQuestion } from '#domain/policy/questions.ts';
import { alertBox, type PageContext, page, withDate } from '#node/partners/page-kit/frame.ts';
import { type Html, html } from '#node/partners/page-kit/html.ts';
import { type AnswerView, COPY_STATES } from '#node/partners/webmail/protocol/answer-page.ts';
import { webmailTexts } from '../mailbox/texts.ts';
import { problemPage, reloadButton } from './problem-page.ts';

/** `path` is the page's own, relative to the root. `posted` is the answer that this request gave. */
export function answerPage(
  pageContext: PageContext,
  view: AnswerView,
  path: string,
  posted: Answer | undefined,
): string {
  const { language } = pageContext;
  const t = webmailTexts(language);
  const { subject, question, status } = view;
  return page(
    pageContext,
    t(`answer.title.${question.topic}`),
    html`${posted !== undefined && posted !== status && alertBox(t('answer.tooLate'))}
<dl class="compare">
${subject !== '' && html`<dt>${t('recall.subject')}</dt><dd><bdi>${subject}</bdi></dd>`}
${question.topic === 'address' && addressesHtml(language, question)}
</dl>
${status === 'open' ? questionHtml(pageContext, view, path) : resultHtml(pageContext, { ...view, status }, path)}`,
  );
}

function addressesHtml(language: Language, question: SenderQuestion & { topic: 'address' }): Html {
  const t = questionTexts(language);
  const { recipient } = question;
  const suggestion = formatSuggestion(question);
  const row = (label: string, address: string, other: string): Html => {
    const { before, differing, after } = splitAtDifference(address, other);
    return html`<dt>${label}</dt><dd class="address" dir="ltr">${before}${differing !== '' && html`<mark>${differing}</mark>`}${after}</dd>`;
  };
  return html`${row(t('email.typed'), recipient, suggestion ?? recipient)}
${suggestion !== undefined && row(t('email.suggested'), suggestion, recipient)}`;
}

function questionHtml({ language, root }: PageContext, view: AnswerView, path: string): Html {
  const t = webmailTexts(language);
  const { question, expiresAtMs } = view;
  const { topic } = question;
  const sendLabel =
    topic === 'list' ? t('answer.send.list') : t('answer.send.address', { recipient: question.recipient });
  return html`<p>${describeDoubt(language, question)}</p>
<form method="post" action="${root}${path}" class="stack">
<button type="submit" name="do" value="discard" aria-describedby="discard">${t('answer.discard')}</button>
<p class="hint" id="discard">${t(`answer.discardHint.${topic}`)}</p>
<button type="submit" name="do" value="send" class="plain" aria-describedby="send">${sendLabel}</button>
<p class="hint" id="send">${t(`answer.sendHint.${topic}`)}</p>
</form>
<p>${withDate(language, t('answer.deadline', { date: '{{date}}' }), expiresAtMs)}</p>
${topic === 'list' && progressHtml(language, view)}`;
}

function resultHtml(
  pageContext: PageContext,
  view: AnswerView & { status: Exclude<AnswerView['status'], 'open'> },
  path: string,
): Html {
  const { language } = pageContext;
  const t = webmailTexts(language);
  const {
    status,
    copies,
    question: { topic },
  } = view;
  const states = COPY_STATES.filter((state) => copies[state]);
  const canChange =
    states.length === 0 || states.some((state) => !['delivered', 'failed', 'recalled'].includes(state));
  const wasSentAnyway = topic === 'address' && Boolean(copies.released || copies.delivered);
  return html`<p class="note" role="status"><strong>${t(status === 'send' ? `answer.confirmed.${topic}` : `answer.status.${status}`)}</strong></p>
${progressHtml(language, view, status === 'discard' && wasSentAnyway)}
${status === 'send' && Boolean(copies.asking) && html`<p>${t('answer.otherQuestion')}</p>`}
${status === 'discard' && html`<p>${t(`answer.sendAgain.${topic}`)}</p>`}
${canChange && reloadButton(pageContext, path)}`;
}

function progressHtml(
  language: Language,
  { question, status, copies, cause }: AnswerView,
  isAlarming = false,
): Html {
  const t = webmailTexts(language);
  const states = COPY_STATES.filter((state) => copies[state]);
  if (states.length === 0) return html`<p>${t('answer.copy.unknown')}</p>`;
  if (question.topic === 'list') {
    const isSplit = states.reduce((sum, state) => sum + (copies[state] ?? 0), 0) < question.count;
    return html`<h2>${t(isSplit ? 'answer.someRecipients' : 'answer.allRecipients')}</h2>
${isSplit && html`<p>${t('answer.split')}</p>`}
<dl class="about">${states.map((state) => html`<dt>${t(`answer.copies.${state}`)}</dt><dd>${copies[state] ?? 0}</dd>`)}</dl>`;
  }
  // After "Don’t send" or an expiry, the cause would only repeat the answer.
  const hasCause = cause !== undefined && copies.failed && (status === 'send' || status === 'closed');
  const text = [
    ...states.map((state) => t(`answer.copy.${state}`, { recipient: question.recipient })),
    ...(hasCause ? [reportTexts(language)(`causes.${cause}`)] : []),
  ].join(' ');
  return isAlarming ? alertBox(text) : html`<p>${text}</p>`;
}

/** `retryPath` is relative to the root, or null if trying again cannot help. */
export function answerProblemPage(
  pageContext: PageContext,
  problem: 'invalid' | 'unavailable' | 'unconfirmed',
  retryPath: string | null,
): string {
  const t = webmailTexts(pageContext.language);
  const text = t(problem === 'invalid' ? 'recall.problems.invalid' : `answer.problems.${problem}`);
  return problemPage(pageContext, t('answer.title.address'), text, retryPath);
}

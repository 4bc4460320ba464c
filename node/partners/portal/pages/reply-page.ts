/** Signed in: what is answered, the form of the answer, what comes after it, and what was answered before. */

import {
  answerForm,
  type FormProblem,
  problemText,
  type ReplyLimits,
} from '#node/partners/page-kit/compose-form.ts';
import { alertBox, type Frame, page, timeOf } from '#node/partners/page-kit/frame.ts';
import { type Html, html } from '#node/partners/page-kit/html.ts';
import { fill, sizeText, TEXTS } from '#node/partners/page-kit/texts/languages.ts';
import type { EarlierReply, SessionView } from '#node/partners/portal/backend/port.ts';

export type ValidView = Extract<SessionView, { kind: 'valid' }>;

export interface ReplyForm {
  /** Id of this submission, made with the form. */
  readonly submission: string;
  readonly message: string;
  readonly problem: FormProblem | null;
}

export function replyPage(frame: Frame, view: ValidView, limits: ReplyLimits, form: ReplyForm): string {
  const texts = TEXTS[frame.language];
  return page(
    frame,
    texts.replyTitle,
    html`${form.problem === null ? null : alertBox(problemText(frame.language, form.problem, limits))}
<dl class="about">
<dt>${texts.replyTo}</dt><dd>${view.sender}</dd>
<dt>${texts.subject}</dt><dd>${view.subject}</dd>
</dl>
<p class="hint">${texts.sentOn} ${timeOf(frame.language, view.sentAtMs)}</p>
${answerForm(frame, limits, {
  ...{ action: `${ownPage(frame, view)}reply`, formToken: view.formToken },
  ...{ letter: view.letter, session: view.name, ended: texts.endedText },
  ...{ submission: form.submission, message: form.message },
})}
${ways(frame, view)}`,
  );
}

export function sentPage(frame: Frame, view: ValidView): string {
  const texts = TEXTS[frame.language];
  const { sender, recipient } = view;
  return page(
    frame,
    texts.sentTitle,
    html`<p role="status" data-draft="ended">${fill(texts.sentText, { sender, recipient })}</p>
<p><a href="${ownPage(frame, view)}reply">${texts.another}</a></p>
${ways(frame, view)}`,
  );
}

export function earlierPage(frame: Frame, view: ValidView, replies: readonly EarlierReply[]): string {
  const texts = TEXTS[frame.language];
  const [before = '', after = ''] = texts.earlierRow.split('{date}');
  const rows = [...replies].reverse().map((reply) => {
    const values = { count: reply.attachments, size: sizeText(frame.language, reply.sizeBytes) };
    return html`<li>${fill(before, values)}${timeOf(frame.language, reply.atMs)}${fill(after, values)}</li>`;
  });
  return page(
    frame,
    texts.earlierTitle,
    html`${rows.length === 0 ? html`<p>${texts.earlierNone}</p>` : html`<ul>${rows}</ul>`}
<p><a href="${ownPage(frame, view)}reply">${texts.back}</a></p>
${ways(frame, view)}`,
  );
}

/** Where the pages of this letter lie. */
const ownPage = ({ root }: Frame, { letter }: ValidView): string => `${root}letter/${letter}/`;

function ways(frame: Frame, view: ValidView): Html {
  const texts = TEXTS[frame.language];
  const own = ownPage(frame, view);
  return html`<nav class="ways">
<a href="${own}earlier">${texts.earlierTitle}</a>
<a href="${own}password">${texts.changeTitle}</a>
<form method="post" action="${own}sign-out"><input type="hidden" name="token" value="${view.formToken}"><button type="submit" class="quiet">${texts.signOut}</button></form>
</nav>`;
}

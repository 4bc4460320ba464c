/** The pages for a signed-in partner: the reply form, its confirmation, earlier replies and password change. */

import {
  type ComposeLimits,
  composeForm,
  type FormProblem,
  problemText,
} from '#node/partners/page-kit/compose-form.ts';
import {
  alertBox,
  type Frame,
  page,
  signOutButton,
  timeOf,
  withDate,
} from '#node/partners/page-kit/frame.ts';
import { type Html, html } from '#node/partners/page-kit/html.ts';
import { choosePasswordPage, type PasswordForm } from '#node/partners/page-kit/password-form.ts';
import { formatFileSize } from '#node/partners/page-kit/texts.ts';
import type { EarlierReply, SessionView } from '#node/partners/portal/backend/port.ts';
import { portalTexts } from './texts.ts';

export type ValidView = Extract<SessionView, { kind: 'valid' }>;

export interface ReplyForm {
  /** The submission id, generated with the form. */
  readonly submission: string;
  readonly message: string;
  readonly problem: FormProblem | null;
}

export function replyPage(frame: Frame, view: ValidView, limits: ComposeLimits, form: ReplyForm): string {
  const t = portalTexts(frame.language);
  return page(
    frame,
    t('replyTitle'),
    html`${form.problem === null ? null : alertBox(problemText(frame.language, form.problem, limits))}
<dl class="about">
<dt>${t('replyTo')}</dt><dd>${view.sender}</dd>
<dt>${t('common.subject')}</dt><dd>${view.subject}</dd>
</dl>
<p class="hint">${t('sentOn')} ${timeOf(frame.language, view.sentAtMs)}</p>
${composeForm(frame, limits, {
  ...{ action: `${messageBase(frame, view)}reply`, formToken: view.formToken },
  ...{ storageKey: view.messageKey, session: view.name, ended: t('outcomes.ended.text') },
  ...{ submission: form.submission, message: form.message },
})}
${accountNav(frame, view)}`,
  );
}

export function sentPage(frame: Frame, view: ValidView): string {
  const t = portalTexts(frame.language);
  const { sender, recipient } = view;
  return page(
    frame,
    t('sentTitle'),
    html`<p role="status" data-draft="ended">${t('sentText', { sender, recipient })}</p>
<p><a href="${messageBase(frame, view)}reply">${t('another')}</a></p>
${accountNav(frame, view)}`,
  );
}

export function earlierPage(frame: Frame, view: ValidView, replies: readonly EarlierReply[]): string {
  const t = portalTexts(frame.language);
  const rows = replies.toReversed().map(({ atMs, attachments: count, sizeBytes }) => {
    const text = t('earlierRow', { count, size: formatFileSize(frame.language, sizeBytes) });
    return html`<li>${withDate(frame.language, text, atMs)}</li>`;
  });
  return page(
    frame,
    t('earlierTitle'),
    html`${rows.length === 0 ? html`<p>${t('earlierNone')}</p>` : html`<ul>${rows}</ul>`}
<p><a href="${messageBase(frame, view)}reply">${t('back')}</a></p>
${accountNav(frame, view)}`,
  );
}

export function changePage(frame: Frame, form: PasswordForm): string {
  const t = portalTexts(frame.language);
  return choosePasswordPage(
    frame,
    { title: t('common.changePasswordTitle'), lead: t('changeLead'), button: t('common.changePassword') },
    form,
  );
}

/** The base URL of this message's pages. */
const messageBase = ({ root }: Frame, { messageKey }: ValidView): string => `${root}letter/${messageKey}/`;

function accountNav(frame: Frame, view: ValidView): Html {
  const t = portalTexts(frame.language);
  const base = messageBase(frame, view);
  return html`<nav class="ways">
<a href="${base}earlier">${t('earlierTitle')}</a>
<a href="${base}password">${t('common.changePasswordTitle')}</a>
<form method="post" action="${base}sign-out">${signOutButton(frame, view.formToken)}</form>
</nav>`;
}

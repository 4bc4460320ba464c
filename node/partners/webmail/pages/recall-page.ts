/**
 * The page on which a sender sees the status of a message, and recalls it, withdraws access or sets an expiry;
 * and the page that its recipient sees afterwards.
 */

import type { Language } from '#domain/kernel/language.ts';
import { reportTexts } from '#domain/mail/notices/report-texts.ts';
import { alertBox, type PageContext, page, timeElement, withDate } from '#node/partners/page-kit/frame.ts';
import { Html, html } from '#node/partners/page-kit/html.ts';
import type { RecallRow, RecallView } from '#node/partners/webmail/protocol/recall-page.ts';
import type { Removal } from '#node/partners/webmail/store/mailbox-rows.ts';
import { webmailTexts } from '../mailbox/texts.ts';
import { problemPage } from './problem-page.ts';

const EXPIRY_DAYS = [1, 3, 7, 14, 30, 60];
const DEFAULT_DAYS = 7;
/** `withDate` replaces it with a `<time>` element. */
const DATE_PLACEHOLDER = { date: '{{date}}' };

/** `path` is the page's own, relative to the root. */
export function recallPage(
  pageContext: PageContext,
  view: RecallView,
  path: string,
  pageIndex: number,
): string {
  const { language, root } = pageContext;
  const t = webmailTexts(language);
  const { subject, sentAtMs, rows, pages, unread, read, hasFailed } = view;
  const pageUrl = (target: number): string => `${root}${path}${target > 0 ? `?page=${target}` : ''}`;
  const isPending = rows.some((row) => row.state === 'pending' || row.pendingExpiryMs !== undefined);
  const bulkButtons = [
    ...(unread > 1 ? [button('recall', t('recall.recallAll'))] : []),
    ...(read > 0 && unread + read > 1 ? [button('withdraw', t('recall.withdrawAll'))] : []),
  ];
  const links = [
    ...(pageIndex > 0 ? [html`<a href="${pageUrl(pageIndex - 1)}">${t('recall.previous')}</a> `] : []),
    ...(pageIndex + 1 < pages ? [html`<a href="${pageUrl(pageIndex + 1)}">${t('recall.next')}</a>`] : []),
  ];
  return page(
    pageContext,
    t('recall.title'),
    html`${hasFailed && alertBox(t('recall.failed'))}
<dl class="about">
${subject !== '' && html`<dt>${t('recall.subject')}</dt><dd><bdi>${subject}</bdi></dd>`}
<dt>${t('recall.sent')}</dt><dd>${timeElement(language, sentAtMs)}</dd>
</dl>
${isPending && html`<p class="note" role="status">${t('recall.pendingNote')} <a href="${pageUrl(pageIndex)}">${t('recall.reload')}</a></p>`}
<form method="post" action="${pageUrl(pageIndex)}">
<ul class="recipients">${rows.map((row) => rowHtml(language, row))}</ul>
${links.length > 0 && html`<p class="answers">${links}</p>`}
${bulkButtons.length > 0 && html`<div class="stack">${bulkButtons}</div>`}
</form>
${unread + read > 0 && html`<p class="hint">${t('recall.limits')}</p>`}
${expiryForm(language, view.daysMax, pageUrl(pageIndex))}`,
  );
}

const button = (value: string, label: Html | string): Html =>
  html`<button type="submit" name="do" value="${value}">${label}</button>`;

function describeState(
  language: Language,
  { state, part, delivery, waitCause, hasUnverifiedBounce, isUnannounced }: RecallRow,
): string {
  const t = webmailTexts(language);
  if (state === 'waiting' || delivery?.state === 'waiting')
    return [t('recall.states.waiting'), ...(waitCause ? [t(`recall.waitCauses.${waitCause}`)] : [])].join(
      ' ',
    );
  if (delivery?.state === 'failed') {
    const cause = reportTexts(language)(`causes.${delivery.cause}`);
    return `${t(isUnannounced ? 'recall.states.unannounced' : 'recall.states.notSent')} ${cause}`;
  }
  // Nothing reports when the online copy of a PDF is opened.
  const unreadKey = isUnannounced ? 'unannounced' : 'unread';
  const text = t(`recall.states.${state === 'unread' ? (part === 'pdf' ? 'online' : unreadKey) : state}`);
  if (!delivery) return text;
  return `${t(hasUnverifiedBounce ? 'recall.states.unverifiedBounce' : 'recall.states.delivered')} ${text}`;
}

function rowHtml(language: Language, row: RecallRow): Html {
  const t = webmailTexts(language);
  const { id, address, part, state, readAtMs, wasNotRecalled, expiresAtMs, pendingExpiryMs } = row;
  const isRemoved = state === 'recalled' || state === 'stopped' || state === 'withdrawn';
  const stateText =
    readAtMs === undefined
      ? describeState(language, row)
      : withDate(language, t('recall.readOn', DATE_PLACEHOLDER), readAtMs);
  const recallAction = state === 'unread' || state === 'waiting' ? 'recall' : null;
  const action = state === 'read' ? 'withdraw' : recallAction;
  return html`<li class="recipient">
<h2>${address}</h2>
${wasNotRecalled === true && html`<p class="alert">${t('recall.tooLate')}</p>`}
<p${isRemoved && new Html(' class="success"')}${row.delivery?.state === 'failed' && new Html(' class="alert"')}>${stateText}</p>
${expiresAtMs !== undefined && html`<p class="hint">${withDate(language, t('recall.expiresOn', DATE_PLACEHOLDER), expiresAtMs)}</p>`}
${pendingExpiryMs !== undefined && html`<p class="hint">${withDate(language, t('recall.expiryPending', DATE_PLACEHOLDER), pendingExpiryMs)}</p>`}
${part !== undefined && html`<p class="hint">${t(`recall.parts.${part}`)}</p>`}
${action && button(`${action} ${id}`, html`${t(`recall.${action}`)}<span class="unseen">: ${address}</span>`)}
</li>`;
}

function expiryForm(language: Language, daysMax: number, url: string): Html | null {
  const t = webmailTexts(language);
  if (daysMax < 1) return null;
  const options = [...EXPIRY_DAYS.filter((days) => days < daysMax), daysMax].map(
    (count) =>
      html`<option value="${count}"${count === DEFAULT_DAYS && new Html(' selected')}>${t('recall.inDays', { count })}</option>`,
  );
  return html`<h2>${t('recall.expiryTitle')}</h2>
<form method="post" action="${url}" class="stack">
<label for="days">${t('recall.expiryLabel')}</label>
<select id="days" name="days">${options}</select>
${button('expire', t('recall.setExpiry'))}
</form>`;
}

/** `retryPath` is relative to the root, or null if trying again cannot help. */
export function recallProblemPage(
  pageContext: PageContext,
  problem: 'invalid' | 'unknown' | 'unavailable' | 'unconfirmed',
  retryPath: string | null,
): string {
  const t = webmailTexts(pageContext.language);
  return problemPage(pageContext, t('recall.title'), t(`recall.problems.${problem}`), retryPath);
}

export function removedPage(pageContext: PageContext, removal: Removal): string {
  const t = webmailTexts(pageContext.language);
  return page(
    pageContext,
    t('mailbox.notFoundTitle'),
    html`<p>${t(`recall.removed.${removal}`)}</p>
<p><a href="${pageContext.root}">${t('link.otherMessages')}</a></p>`,
  );
}

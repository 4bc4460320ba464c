/** What comes after writing: where the message is, and the list of drafts. */

import { type Frame, page, timeOf, tokenField, unsentText } from '#node/partners/page-kit/frame.ts';
import { html } from '#node/partners/page-kit/html.ts';
import type { Drafts } from '#node/partners/webmail/writing/drafts.ts';
import { webmailTexts } from './texts.ts';
import { ways } from './ways.ts';

/** `isTaken`: a gateway has it. */
export function sentPage(
  frame: Frame,
  { people, isTaken }: { readonly people: string; readonly isTaken: boolean },
  formToken: string,
): string {
  const t = webmailTexts(frame.language);
  return page(
    frame,
    isTaken ? t('compose.deliveredTitle') : t('compose.waitingTitle'),
    html`<p role="status">${t(isTaken ? 'compose.deliveredText' : 'compose.waitingText', { people })}</p>
<p><a href="${frame.root}inbox">${t('mailbox.inbox')}</a></p>
${ways(frame, formToken)}`,
  );
}

/** A text that cannot be sent as the one who wrote it. */
export function otherAccountPage(frame: Frame, message: string): string {
  const t = webmailTexts(frame.language);
  return page(
    frame,
    t('compose.otherAccountTitle'),
    html`<p>${t('compose.otherAccountText')}</p>
${unsentText(frame, message)}`,
  );
}

export function draftsPage(
  frame: Frame,
  drafts: Awaited<ReturnType<Drafts['list']>>,
  formToken: string,
): string {
  const t = webmailTexts(frame.language);
  const rows = drafts.map(
    ({
      place,
      atMs,
      form,
    }) => html`<li><a href="./write?draft=${place.name}">${form.subject || t('mailbox.noSubject')}</a>
<p class="hint">${form.to.join(', ')} · ${timeOf(frame.language, atMs)}</p>
<form method="post" action="./drafts">${tokenField(formToken)}<input type="hidden" name="draft" value="${place.name}"><button type="submit" class="quiet" aria-label="${`${t('compose.deleteDraft')}: ${form.subject || t('mailbox.noSubject')}`}">${t('compose.deleteDraft')}</button></form></li>`,
  );
  return page(
    frame,
    t('compose.drafts'),
    html`${rows.length === 0 ? html`<p>${t('compose.noDrafts')}</p>` : html`<ul class="drafts">${rows}</ul>`}
${ways(frame, formToken)}`,
  );
}

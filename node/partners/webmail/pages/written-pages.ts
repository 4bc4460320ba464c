/** What comes after writing: where the message is, and the list of drafts. */
import { type Frame, page, timeOf } from '#node/partners/page-kit/frame.ts';
import { html } from '#node/partners/page-kit/html.ts';
import { fill, TEXTS } from '#node/partners/page-kit/texts/languages.ts';
import { MAILBOX_TEXTS } from '#node/partners/webmail/texts/mailbox-texts.ts';
import { WRITING_TEXTS } from '#node/partners/webmail/texts/writing-texts.ts';
import type { Drafts } from '#node/partners/webmail/writing/drafts.ts';
import { ways } from './ways.ts';

/** `isTaken`: a gateway has it. */
export function sentPage(
  frame: Frame,
  { people, isTaken }: { readonly people: string; readonly isTaken: boolean },
  formToken: string,
): string {
  const texts = WRITING_TEXTS[frame.language];
  return page(
    frame,
    isTaken ? texts.deliveredTitle : texts.waitingTitle,
    html`<p role="status">${fill(isTaken ? texts.deliveredText : texts.waitingText, { people })}</p>
<p><a href="${frame.root}inbox">${MAILBOX_TEXTS[frame.language].inbox}</a></p>
${ways(frame, formToken)}`,
  );
}

/** A text that cannot be sent as the one who wrote it. */
export function otherAccountPage(frame: Frame, message: string): string {
  const texts = WRITING_TEXTS[frame.language];
  return page(
    frame,
    texts.otherAccountTitle,
    html`<p>${texts.otherAccountText}</p>
<div class="stack"><label for="written">${TEXTS[frame.language].yourText}</label>
<textarea id="written" rows="12" readonly>
${message}</textarea></div>`,
  );
}

export function draftsPage(
  frame: Frame,
  drafts: Awaited<ReturnType<Drafts['list']>>,
  formToken: string,
): string {
  const texts = WRITING_TEXTS[frame.language];
  const { noSubject } = MAILBOX_TEXTS[frame.language];
  const rows = drafts.map(
    ({ place, atMs, form }) => html`<li><a href="./write?draft=${place.name}">${form.subject || noSubject}</a>
<p class="hint">${form.to.join(', ')} · ${timeOf(frame.language, atMs)}</p>
<form method="post" action="./drafts"><input type="hidden" name="token" value="${formToken}"><input type="hidden" name="draft" value="${place.name}"><button type="submit" class="quiet" aria-label="${`${texts.removeDraft}: ${form.subject || noSubject}`}">${texts.removeDraft}</button></form></li>`,
  );
  return page(
    frame,
    texts.drafts,
    html`${rows.length === 0 ? html`<p>${texts.noDrafts}</p>` : html`<ul class="drafts">${rows}</ul>`}
${ways(frame, formToken)}`,
  );
}

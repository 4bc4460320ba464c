/** Where a partner uploads a certificate or OpenPGP key of her own. */

import { alertBox, type Frame, page, tokenField } from '#node/partners/page-kit/frame.ts';
import { html } from '#node/partners/page-kit/html.ts';
import type { OwnKeyProblem } from '#node/partners/webmail/writing/own-key.ts';
import { webmailTexts } from './texts.ts';
import { ways } from './ways.ts';

export function ownKeyPage(frame: Frame, formToken: string, problem: OwnKeyProblem | null): string {
  const t = webmailTexts(frame.language);
  return page(
    frame,
    t('ownKey.title'),
    html`${problem === null ? null : alertBox(t(`ownKey.problems.${problem}`))}
<p>${t('ownKey.lead')}</p>
<form method="post" action="./own-key" enctype="multipart/form-data" class="stack">
${tokenField(formToken)}
<label for="key">${t('ownKey.file')}</label>
<input id="key" name="key" type="file" aria-describedby="kinds" required>
<p id="kinds" class="hint">${t('ownKey.hint')}</p>
<button type="submit">${t('ownKey.upload')}</button>
</form>
${ways(frame, formToken)}`,
  );
}

/** `isTaken`: a gateway has it. */
export function ownKeySentPage(frame: Frame, formToken: string, isTaken: boolean): string {
  const t = webmailTexts(frame.language);
  return page(
    frame,
    t('ownKey.doneTitle'),
    html`<p role="status">${isTaken ? t('ownKey.done') : t('ownKey.pending')}</p>
<p><a href="./inbox">${t('mailbox.inbox')}</a></p>
${ways(frame, formToken)}`,
  );
}

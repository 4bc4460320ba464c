/** Where a partner uploads a certificate or OpenPGP key of her own. */
import { alertBox, type Frame, page } from '#node/partners/page-kit/frame.ts';
import { html } from '#node/partners/page-kit/html.ts';
import { MAILBOX_TEXTS } from '#node/partners/webmail/texts/mailbox-texts.ts';
import { OWN_KEY_TEXTS } from '#node/partners/webmail/texts/own-key-texts.ts';
import type { OwnKeyProblem } from '#node/partners/webmail/writing/own-key.ts';
import { ways } from './ways.ts';

export function ownKeyPage(frame: Frame, formToken: string, problem: OwnKeyProblem | null): string {
  const texts = OWN_KEY_TEXTS[frame.language];
  return page(
    frame,
    texts.title,
    html`${problem === null ? null : alertBox(texts.problems[problem])}
<p>${texts.lead}</p>
<form method="post" action="./own-key" enctype="multipart/form-data" class="stack">
<input type="hidden" name="token" value="${formToken}">
<label for="key">${texts.file}</label>
<input id="key" name="key" type="file" aria-describedby="kinds" required>
<p id="kinds" class="hint">${texts.hint}</p>
<button type="submit">${texts.send}</button>
</form>
${ways(frame, formToken)}`,
  );
}

/** `isTaken`: a gateway has it. */
export function ownKeySentPage(frame: Frame, formToken: string, isTaken: boolean): string {
  const texts = OWN_KEY_TEXTS[frame.language];
  return page(
    frame,
    texts.doneTitle,
    html`<p role="status">${isTaken ? texts.done : texts.waits}</p>
<p><a href="./inbox">${MAILBOX_TEXTS[frame.language].inbox}</a></p>
${ways(frame, formToken)}`,
  );
}

/** What somebody wrote until the session had ended, to be kept as a draft in the next one. */

import { alertBox, type Frame, page } from '#node/partners/page-kit/frame.ts';
import { html } from '#node/partners/page-kit/html.ts';
import { webmailTexts } from './texts.ts';

/** `fields`: of the form to write (write-page.ts). */
export function textBackPage(frame: Frame, fields: URLSearchParams): string {
  const t = webmailTexts(frame.language);
  const hidden = [...fields]
    .filter(([name]) => name !== 'message')
    .map(([name, value]) => html`<input type="hidden" name="${name}" value="${value}">`);
  return page(
    frame,
    t('compose.otherAccountTitle'),
    html`${alertBox(t('compose.textRecovered'))}
<p><a class="button" href="${frame.root}" target="_blank">${t('account.signInTitle')}</a></p>
<form method="post" action="./draft" enctype="multipart/form-data" class="stack">
${hidden}
<label for="message">${t('common.yourText')}</label>
<textarea id="message" name="message" rows="12">
${fields.get('message') ?? ''}</textarea>
<button type="submit">${t('compose.saveDraft')}</button>
</form>`,
  );
}

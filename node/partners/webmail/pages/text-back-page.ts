/** What somebody wrote until the session had ended, to be kept as a draft in the next one. */
import { alertBox, type Frame, page } from '#node/partners/page-kit/frame.ts';
import { html } from '#node/partners/page-kit/html.ts';
import { TEXTS } from '#node/partners/page-kit/texts/languages.ts';
import { ACCOUNT_TEXTS } from '#node/partners/webmail/texts/account-texts.ts';
import { WRITING_TEXTS } from '#node/partners/webmail/texts/writing-texts.ts';

/** `fields`: of the form to write (write-page.ts). */
export function textBackPage(frame: Frame, fields: URLSearchParams): string {
  const { otherAccountTitle, textBack, keepDraft } = WRITING_TEXTS[frame.language];
  const hidden = [...fields]
    .filter(([name]) => name !== 'message')
    .map(([name, value]) => html`<input type="hidden" name="${name}" value="${value}">`);
  return page(
    frame,
    otherAccountTitle,
    html`${alertBox(textBack)}
<p><a class="button" href="${frame.root}" target="_blank">${ACCOUNT_TEXTS[frame.language].signInTitle}</a></p>
<form method="post" action="./draft" enctype="multipart/form-data" class="stack">
${hidden}
<label for="message">${TEXTS[frame.language].yourText}</label>
<textarea id="message" name="message" rows="12">
${fields.get('message') ?? ''}</textarea>
<button type="submit">${keepDraft}</button>
</form>`,
  );
}

/** Asks for the password of a PDF, whose button leads here: its mailbox is named by the link, and nobody has an account. */

import { alertBox, type Frame, page } from '#node/partners/page-kit/frame.ts';
import { html } from '#node/partners/page-kit/html.ts';
import type { SignInTrouble } from './sign-in-page.ts';
import { webmailTexts } from './texts.ts';

export function pdfSignInPage(
  frame: Frame,
  { address, next }: { readonly address: string; readonly next: string },
  trouble: SignInTrouble | null,
): string {
  const t = webmailTexts(frame.language);
  return page(
    frame,
    t('pdf.title'),
    html`${trouble === null ? null : alertBox(trouble.kind === 'wrong' ? t('pdf.wrong') : troubleText(frame, trouble))}
<p>${t('pdf.lead')}</p>
<form method="post" action="${frame.root}sign-in" class="stack">
<input type="hidden" name="next" value="${next}">
<input type="hidden" name="address" value="${address}">
<label for="password">${t('common.password')}</label>
<input id="password" name="password" type="password" autocomplete="off" autocapitalize="none" spellcheck="false" maxlength="512" required>
<button type="submit">${t('pdf.open')}</button>
</form>`,
  );
}

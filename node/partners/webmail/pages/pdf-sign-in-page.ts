/** Asks for the password of a PDF, whose button leads here: its mailbox is named by the link, and nobody has an account. */
import { alertBox, type Frame, page } from '#node/partners/page-kit/frame.ts';
import { html } from '#node/partners/page-kit/html.ts';
import { fill, TEXTS, waitText } from '#node/partners/page-kit/texts/languages.ts';
import { ACCOUNT_TEXTS } from '#node/partners/webmail/texts/account-texts.ts';
import { PDF_LETTER_TEXTS } from '#node/partners/webmail/texts/pdf-letter-texts.ts';
import type { SignInTrouble } from './sign-in-page.ts';

export function pdfSignInPage(
  frame: Frame,
  { address, next }: { readonly address: string; readonly next: string },
  trouble: SignInTrouble | null,
): string {
  const texts = PDF_LETTER_TEXTS[frame.language];
  const common = TEXTS[frame.language];
  const told = (): string => {
    if (trouble === null) return '';
    if (trouble.kind === 'locked') return fill(common.locked, { time: waitText(common, trouble.waitMs) });
    return trouble.kind === 'wrong' ? texts.wrong : ACCOUNT_TEXTS[frame.language][trouble.kind];
  };
  return page(
    frame,
    texts.title,
    html`${trouble === null ? null : alertBox(told())}
<p>${texts.lead}</p>
<form method="post" action="${frame.root}sign-in" class="stack">
<input type="hidden" name="next" value="${next}">
<input type="hidden" name="address" value="${address}">
<label for="password">${common.password}</label>
<input id="password" name="password" type="password" autocomplete="off" autocapitalize="none" spellcheck="false" maxlength="512" required>
<button type="submit">${texts.open}</button>
</form>`,
  );
}

/** Where the link of an invitation leads: one button, behind which the partner chooses a password. */

import { type Frame, page } from '#node/partners/page-kit/frame.ts';
import { html } from '#node/partners/page-kit/html.ts';
import { webmailTexts } from './texts.ts';

/** `password`: of the link; it opens the mailbox until another one is chosen. */
export function welcomePage(
  frame: Frame,
  { address, password }: { readonly address: string; readonly password: string },
): string {
  const t = webmailTexts(frame.language);
  return page(
    frame,
    t('welcome.title'),
    html`<p>${t('welcome.lead')}</p>
<form method="post" action="${frame.root}sign-in" class="stack">
<input type="hidden" name="next" value="inbox">
<input type="hidden" name="address" value="${address}">
<input type="hidden" name="password" value="${password}">
<input type="hidden" name="invited" value="yes">
<button type="submit">${t('welcome.button')}</button>
</form>
<p>${t('welcome.used')} <a href="${frame.root}">${t('welcome.signIn')}</a></p>`,
  );
}

/** Below each page of a mailbox: what concerns the account. */
import type { Frame } from '#node/partners/page-kit/frame.ts';
import { type Html, html } from '#node/partners/page-kit/html.ts';
import { TEXTS } from '#node/partners/page-kit/texts/languages.ts';
import { ACCOUNT_TEXTS } from '#node/partners/webmail/texts/account-texts.ts';
import { OWN_KEY_TEXTS } from '#node/partners/webmail/texts/own-key-texts.ts';

export function ways({ language, root }: Frame, formToken: string, hasAccount = true): Html {
  const { signOut } = TEXTS[language];
  return html`<nav class="ways">
${
  hasAccount
    ? html`<a href="${root}account">${ACCOUNT_TEXTS[language].accountTitle}</a>
<a href="${root}own-key">${OWN_KEY_TEXTS[language].way}</a>`
    : null
}
<form method="post" action="${root}sign-out"><input type="hidden" name="token" value="${formToken}"><button type="submit" class="quiet">${signOut}</button></form>
</nav>`;
}

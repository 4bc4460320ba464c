/** Below each page of a mailbox: what concerns the account. */

import type { Frame } from '#node/partners/page-kit/frame.ts';
import { signOutButton } from '#node/partners/page-kit/frame.ts';
import { type Html, html } from '#node/partners/page-kit/html.ts';
import { webmailTexts } from './texts.ts';

export function ways(frame: Frame, formToken: string, hasAccount = true): Html {
  const { language, root } = frame;
  const t = webmailTexts(language);
  return html`<nav class="ways">
${
  hasAccount
    ? html`<a href="${root}account">${t('account.accountTitle')}</a>
<a href="${root}own-key">${t('ownKey.link')}</a>`
    : null
}
<form method="post" action="${root}sign-out">${signOutButton(frame, formToken)}</form>
</nav>`;
}

/** The account links at the bottom of every mailbox page. */

import { type PageContext, signOutButton } from '#node/partners/page-kit/frame.ts';
import { type Html, html } from '#node/partners/page-kit/html.ts';
import { webmailTexts } from '../mailbox/texts.ts';

export function accountNav(pageContext: PageContext, formToken: string): Html {
  const { language, root, extras } = pageContext;
  const hasAccount = extras?.hasAccount !== false;
  const t = webmailTexts(language);
  return html`<nav class="ways">
${
  hasAccount
    ? html`<a href="${root}account">${t('account.accountTitle')}</a>
<a href="${root}own-key">${t('ownKey.link')}</a>`
    : null
}
<form method="post" action="${root}sign-out">${signOutButton(pageContext, formToken)}</form>
</nav>`;
}

/** The folder links at the top of every page of an open mailbox. */
export function mailboxNav({ language, root, returnPath }: PageContext): Html {
  const t = webmailTexts(language);
  const link = (path: 'inbox' | 'sent' | 'drafts', label: string): Html =>
    html`<a href="${root}${path}"${returnPath === path ? html` aria-current="page"` : null}>${label}</a>`;
  return html`<nav class="lists" aria-label="${t('mailbox.lists')}"><div class="inner">${link('inbox', t('mailbox.inbox'))}${link('sent', t('mailbox.sent'))}${link('drafts', t('compose.drafts'))}</div></nav>`;
}

export const newMessageButton = ({ language, root }: PageContext): Html =>
  html`<p><a class="button" href="${root}write">${webmailTexts(language)('compose.newMessage')}</a></p>`;

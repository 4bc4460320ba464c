/** The form with which a recipient who has forgotten a PDF's password asks its sender, and the confirmation. */

import { type PageContext, page } from './frame.ts';
import { type Html, html } from './html.ts';
import { pageTexts } from './texts.ts';

/** Posts the field `ask` to the page's own URL. */
export function askSenderForm({ language }: PageContext, sender: string): Html {
  const t = pageTexts(language);
  return html`<p>${t('pdfPassword.askLead', { sender })}</p>
<form method="post" class="stack"><button type="submit" name="ask" value="sender">${t('pdfPassword.ask')}</button></form>`;
}

/** `path` is the sign-in page's, relative to the root. */
export const backToSignInLink = ({ language, root }: PageContext, path: string): Html =>
  html`<p><a href="${root}${path}">${pageTexts(language)('pdfPassword.back')}</a></p>`;

export function senderAskedPage(pageContext: PageContext, sender: string, signInPath: string): string {
  const t = pageTexts(pageContext.language);
  const text = html`<p class="success" role="status">${t('pdfPassword.asked', { sender })}</p>
${backToSignInLink(pageContext, signInPath)}`;
  return page(pageContext, t('pdfPassword.askedTitle'), text);
}

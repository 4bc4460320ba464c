/** The pages for a recipient who has forgotten a PDF's password. The portal stores no messages, so a code only allows a reply. */

import { askSenderForm, backToSignInLink } from '#node/partners/page-kit/ask-sender.ts';
import { alertBox, type PageContext, page } from '#node/partners/page-kit/frame.ts';
import { html } from '#node/partners/page-kit/html.ts';
import { codeField } from '#node/partners/page-kit/secret-fields.ts';
import type { CodeMethod, ValidLink } from '#node/partners/portal/backend/port.ts';
import { portalTexts } from './texts.ts';

export function forgotPage(
  pageContext: PageContext,
  link: ValidLink,
  token: string,
  error: string | null,
): string {
  const t = portalTexts(pageContext.language);
  const buttons = link.codeMethods.map(
    (method) =>
      html`<button type="submit" class="quiet" name="method" value="${method}">${t(`forgot.send.${method}`)}</button>`,
  );
  return page(
    pageContext,
    t('pdfPassword.forgot'),
    html`${error !== null && alertBox(error)}
${askSenderForm(pageContext, link.sender)}
${
  buttons.length > 0 &&
  html`<h2>${t('forgot.replyTitle')}</h2>
<p>${t('forgot.replyLead')}</p>
<form method="post" class="stack">${buttons}</form>`
}
${backToSignInLink(pageContext, `answer/${token}`)}`,
  );
}

export function replyCodePage(pageContext: PageContext, method: CodeMethod, error: string | null): string {
  const t = portalTexts(pageContext.language);
  const hidden = html`<input type="hidden" name="method" value="${method}">`;
  return page(
    pageContext,
    t('codeTitle'),
    html`${error !== null && alertBox(error)}
<p>${t(`forgot.sent.${method}`)}</p>
<form method="post" class="stack">${hidden}
${codeField(pageContext.language)}
<button type="submit">${t('common.continue')}</button>
</form>
<form method="post">${hidden}<button type="submit" class="link">${t('forgot.again')}</button></form>`,
  );
}

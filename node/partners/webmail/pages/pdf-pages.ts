/** The pages for the online copy of a PDF message: signing in, a forgotten password, and a reply that is not allowed. */
import { askSenderForm } from '#node/partners/page-kit/ask-sender.ts';
import { alertBox, type PageContext, page } from '#node/partners/page-kit/frame.ts';
import { type Html, html } from '#node/partners/page-kit/html.ts';
import { passwordField } from '#node/partners/page-kit/secret-fields.ts';
import type { PdfLinkPayload } from '#node/partners/webmail/protocol/pdf-link.ts';
import { webmailTexts } from '../mailbox/texts.ts';
import { problemBox, type SignInError } from './sign-in-pages.ts';

export interface PdfLinkView {
  readonly pageContext: PageContext;
  readonly token: string;
  readonly card: PdfLinkPayload;
  /** How the same message opens in the recipient's account; null if it is not there. */
  readonly account: {
    readonly token: string;
    /** The user has chosen a password, and the message allows it. */
    readonly hasOwnPassword: boolean;
    readonly address: string;
    readonly codes: readonly ('sms' | 'email')[];
  } | null;
}

export const pdfSenderLabel = ({ senderName, sender }: PdfLinkPayload): string => senderName || sender;

const errorBox = (pageContext: PageContext, problem: SignInError | null): Html | null =>
  problem?.kind === 'wrong'
    ? alertBox(webmailTexts(pageContext.language)('pdf.wrong'))
    : problemBox(pageContext, problem);

/** The codes are requested from, and entered on, the pages of the account's link. */
function codeButtons({ pageContext: { language, root }, account }: PdfLinkView): Html {
  const t = webmailTexts(language);
  return html`${(account?.codes ?? []).map(
    (method) => html`<form method="post" action="${root}m/${account?.token ?? ''}" class="stack">
<button type="submit" name="send" value="${method}" class="quiet" aria-describedby="to-${method}">${t(`link.${method}Button`)}</button>
<p id="to-${method}" class="hint">${t('link.goesTo', { to: method === 'sms' ? t('link.yourPhone') : (account?.address ?? '') })}</p>
</form>`,
  )}`;
}

export function pdfLinkPage(view: PdfLinkView, problem: SignInError | null): string {
  const { pageContext, token, card, account } = view;
  const t = webmailTexts(pageContext.language);
  const hasOwnPassword = account?.hasOwnPassword === true;
  const fieldOptions = {
    username: card.username,
    isNumeric: card.isNumeric && !hasOwnPassword,
    hasFocus: true,
  };
  return page(
    pageContext,
    t('link.title', { sender: pdfSenderLabel(card) }),
    html`${errorBox(pageContext, problem)}
<p>${t(hasOwnPassword ? 'pdf.leadEither' : 'pdf.lead')}</p>
<form method="post" class="stack">
${passwordField(pageContext.language, fieldOptions)}
<button type="submit">${t('link.open')}</button>
</form>
<p><a href="./${token}?forgot">${t('pdfPassword.forgot')}</a></p>
${codeButtons(view)}`,
  );
}

export function pdfForgotPage(view: PdfLinkView, { hasFailed = false } = {}): string {
  const { pageContext, token, card, account } = view;
  const t = webmailTexts(pageContext.language);
  return page(
    pageContext,
    t('pdfPassword.forgot'),
    html`${hasFailed && alertBox(t('pdfPassword.notAsked'))}
${account !== null && account.codes.length > 0 && html`<p>${t('forgot.useCode')}</p>${codeButtons(view)}`}
${account?.hasOwnPassword === true && html`<p><a href="./${token}">${t('pdf.useOwnPassword')}</a></p>`}
${askSenderForm(pageContext, pdfSenderLabel(card))}
<p><a href="./${token}">${t('forgot.back')}</a></p>`,
  );
}

/** For a link that names only the mailbox, and after a session has ended. */
export function pdfSignInPage(
  pageContext: PageContext,
  { address, next }: { readonly address: string; readonly next: string },
  problem: SignInError | null,
): string {
  const t = webmailTexts(pageContext.language);
  return page(
    pageContext,
    t('pdf.title'),
    html`${errorBox(pageContext, problem)}
<p>${t('pdf.lead')}</p>
<form method="post" action="${pageContext.root}sign-in" class="stack">
<input type="hidden" name="next" value="${next}">
<input type="hidden" name="address" value="${address}">
${passwordField(pageContext.language)}
<button type="submit">${t('link.open')}</button>
</form>
<details><summary>${t('pdfPassword.forgot')}</summary><p>${t('pdf.forgotHint')}</p></details>`,
  );
}

/** `portalLink` leads to the reply portal, if there is one. */
export function noReplyPage(pageContext: PageContext, portalLink: string | undefined): string {
  const t = webmailTexts(pageContext.language);
  return page(
    pageContext,
    t('compose.reply'),
    portalLink === undefined
      ? alertBox(t('pdf.noReply'))
      : html`${alertBox(t('pdf.replyInPortal'))}
<p><a class="button strong" href="${portalLink}">${t('common.continue')}</a></p>`,
  );
}

export function replyUnavailablePage(pageContext: PageContext): string {
  const t = webmailTexts(pageContext.language);
  return page(pageContext, t('compose.reply'), html`${problemBox(pageContext, { kind: 'unavailable' })}`);
}

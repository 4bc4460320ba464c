/** The pages before signing in: the password and code forms, and the error pages. */

import { alertBox, type PageContext, page, unsentText, withDate } from '#node/partners/page-kit/frame.ts';
import { Html, html } from '#node/partners/page-kit/html.ts';
import { choosePasswordPage, type PasswordForm } from '#node/partners/page-kit/password-form.ts';
import { codeField, passwordField } from '#node/partners/page-kit/secret-fields.ts';
import { lockedText } from '#node/partners/page-kit/texts.ts';
import type { ValidLink } from '#node/partners/portal/backend/port.ts';
import { portalTexts } from './texts.ts';

export type SignInError = { readonly kind: 'wrong' } | { readonly kind: 'locked'; readonly waitMs: number };

/** `chosenAtMs` is set if the partner has since chosen a password other than the one that opens the PDF. */
export function signInPage(
  pageContext: PageContext,
  { chosenAtMs, username, isNumeric }: ValidLink,
  problem: SignInError | null,
): string {
  const t = portalTexts(pageContext.language);

  const lead =
    chosenAtMs === null
      ? html`${t('signInLead')}`
      : withDate(pageContext.language, t('signInChosen'), chosenAtMs);
  return page(
    pageContext,
    t('signInTitle'),
    html`${problem === null ? null : alertBox(signInErrorText(pageContext, problem, t('wrongPassword')))}
<p>${lead}</p>
<form method="post" class="stack">
${passwordField(pageContext.language, { hint: t('signInHint'), hasFocus: true, username, isNumeric })}
<button type="submit">${t('common.continue')}</button>
</form>
<p><a href="${pageContext.root}${(pageContext.returnPath ?? '').replace('answer', 'forgot')}">${t('pdfPassword.forgot')}</a></p>`,
  );
}

/** Shown for a moment, unless the browser ignores the `Refresh` header. */
export function redirectPage(pageContext: PageContext, url: string): string {
  const t = portalTexts(pageContext.language);
  return page(
    pageContext,
    t('signInTitle'),
    html`<p><a class="button strong" href="${url}">${t('common.continue')}</a></p>`,
  );
}

/** Asks for the emailed code after the password. `pending` is the token that the back end expects with it. */
export function codePage(pageContext: PageContext, pending: string, problem: SignInError | null): string {
  const t = portalTexts(pageContext.language);
  return page(
    pageContext,
    t('codeTitle'),
    html`${problem === null ? null : alertBox(signInErrorText(pageContext, problem, t('wrongCode')))}
<p>${t('codeLead')}</p>
<form method="post" action="${pageContext.root}code" class="stack">
<input type="hidden" name="pending" value="${pending}">
${codeField(pageContext.language)}
<button type="submit">${t('common.continue')}</button>
</form>`,
  );
}

const signInErrorText = ({ language }: PageContext, problem: SignInError, wrongText: string): string =>
  problem.kind === 'locked' ? lockedText(language, problem.waitMs) : wrongText;

/** `sender` wrote the message that is waiting for a password. */
export function invitationPage(pageContext: PageContext, sender: string, form: PasswordForm): string {
  const t = portalTexts(pageContext.language);
  const lead = t('inviteLead', { sender });
  const labels = { title: t('common.choosePasswordTitle'), lead, button: t('common.choosePassword') };
  return choosePasswordPage(pageContext, labels, form);
}

export type Outcome =
  | 'unknown'
  | 'expired'
  | 'codeExpired'
  | 'unavailable'
  | 'used'
  | 'registered'
  | 'changed'
  | 'elsewhere'
  | 'otherLetter'
  | 'signedOut'
  | 'ended';

/** These outcomes end the session and clear any saved text. */
const SESSION_ENDING_OUTCOMES: readonly Outcome[] = ['signedOut', 'ended', 'changed'];

/** A page with no actions. `message` is text that could not be sent, shown because its author has no other copy. */
export function outcomePage(pageContext: PageContext, kind: Outcome, message = ''): string {
  const t = portalTexts(pageContext.language);
  const attribute = SESSION_ENDING_OUTCOMES.includes(kind) ? new Html(' data-draft="ended"') : null;
  return page(
    pageContext,
    t(`outcomes.${kind}.title`),
    html`<p${attribute}>${t(`outcomes.${kind}.text`)}</p>
${message === '' ? null : unsentText(pageContext, message)}`,
  );
}

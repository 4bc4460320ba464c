/** A partner's account pages: password, two-factor authentication, sign-in history and account deletion. */

import { alertBox, type PageContext, page, timeElement, tokenField } from '#node/partners/page-kit/frame.ts';
import { type Html, html } from '#node/partners/page-kit/html.ts';
import { choosePasswordPage, type PasswordForm } from '#node/partners/page-kit/password-form.ts';
import { passwordField } from '#node/partners/page-kit/secret-fields.ts';
import type { OwnKeyProblem } from '#node/partners/webmail/compose/own-key.ts';
import { webmailTexts } from '../mailbox/texts.ts';
import { accountNav } from './navigation.ts';

export interface SignInListEntry {
  readonly id: string;
  readonly atMs: number;
  /** Empty if the browser is not recognised. */
  readonly browser: string;
  readonly system: string;
  /** Network address. */
  readonly ipAddress: string;
  /** `current` is the session that is viewing the list. */
  readonly state: 'current' | 'open' | 'ended';
}

export function accountPage(
  pageContext: PageContext,
  address: string,
  signIns: readonly SignInListEntry[],
  formToken: string,
): string {
  const { root, language } = pageContext;
  const t = webmailTexts(language);
  return page(
    pageContext,
    t('account.accountTitle'),
    html`<p>${t('account.accountLead', { address })}</p>
<ul>
<li><a href="${root}password">${t('common.changePasswordTitle')}</a></li>
<li><a href="${root}account/second">${t('twoFactor.title')}</a></li>
<li><a href="${root}account/delete">${t('account.deleteTitle')}</a></li>
</ul>
<h2>${t('account.signInsTitle')}</h2>
<p class="hint">${t('account.signInsLead')}</p>
<ul>${signIns.map((signIn) => signInRow(pageContext, signIn, formToken))}</ul>
${accountNav(pageContext, formToken)}`,
  );
}

function signInRow(
  pageContext: PageContext,
  { id, atMs, browser, system, ipAddress, state }: SignInListEntry,
  formToken: string,
): Html {
  const t = webmailTexts(pageContext.language);
  const browserName = system === '' ? browser : t('account.browserOn', { browser, system });
  const name = browser === '' ? t('account.unknownBrowser') : browserName;
  const stateText = { current: t('account.thisSession'), open: t('account.stillSignedIn'), ended: '' }[state];
  return html`<li><p>${timeElement(pageContext.language, atMs)}<br>${name}, ${ipAddress}${stateText === '' ? null : html`<br><strong>${stateText}</strong>`}</p>
${
  state === 'open'
    ? html`<form method="post" action="${pageContext.root}account/end">${tokenField(formToken)}<input type="hidden" name="id" value="${id}"><button type="submit" class="quiet">${t('account.endSession')}</button></form>`
    : null
}</li>`;
}

export function deleteAccountPage(
  pageContext: PageContext,
  formToken: string,
  { isPasswordIncorrect = false } = {},
): string {
  const t = webmailTexts(pageContext.language);
  return page(
    pageContext,
    t('account.deleteTitle'),
    html`${isPasswordIncorrect ? alertBox(t('account.wrongCurrentPassword')) : null}
<p>${t('account.deleteLead')}</p>
<form method="post" class="stack">
${tokenField(formToken)}
${currentPasswordField(pageContext)}
<button type="submit">${t('account.deleteButton')}</button>
</form>
${accountNav(pageContext, formToken)}`,
  );
}

/** The input for the current password. `id` is also its name. */
export const currentPasswordField = ({ language }: PageContext, id = 'password'): Html =>
  passwordField(language, { name: id, label: webmailTexts(language)('account.currentPassword') });

export function deletedPage(pageContext: PageContext): string {
  const t = webmailTexts(pageContext.language);
  const content = html`<p>${t('account.deletedText')}</p>`;
  return page({ ...pageContext, returnPath: null }, t('account.deletedTitle'), content);
}

/** The form for changing the password, voluntarily or after the first sign-in. */
export interface AccountPasswordForm extends PasswordForm {
  readonly isFirstSignIn: boolean;
  /** The current password was entered incorrectly. */
  readonly isWrong: boolean;
  /** For password managers. */
  readonly address: string;
}

export function passwordPage(pageContext: PageContext, form: AccountPasswordForm): string {
  const t = webmailTexts(pageContext.language);
  const { isFirstSignIn, isWrong, address } = form;
  const before = isFirstSignIn
    ? null
    : html`${isWrong && alertBox(t('account.wrongCurrentPassword'))}
${currentPasswordField(pageContext, 'current')}`;
  const labels = isFirstSignIn
    ? {
        title: t('common.choosePasswordTitle'),
        lead: t('account.firstLead'),
        button: t('common.choosePassword'),
      }
    : {
        title: t('common.changePasswordTitle'),
        lead: t('account.passwordLead'),
        button: t('common.changePassword'),
      };
  return choosePasswordPage(pageContext, { ...labels, before }, { ...form, username: address });
}

/** The page on which a partner uploads their own certificate or OpenPGP key. */
export function ownKeyPage(
  pageContext: PageContext,
  formToken: string,
  problem: OwnKeyProblem | null,
): string {
  const t = webmailTexts(pageContext.language);
  return page(
    pageContext,
    t('ownKey.title'),
    html`${problem === null ? null : alertBox(t(`ownKey.problems.${problem}`))}
<p>${t('ownKey.lead')}</p>
<form method="post" action="./own-key" enctype="multipart/form-data" class="stack">
${tokenField(formToken)}
<label for="key">${t('ownKey.file')}</label>
<input id="key" name="key" type="file" aria-describedby="kinds" required>
<p id="kinds" class="hint">${t('ownKey.hint')}</p>
<button type="submit">${t('ownKey.upload')}</button>
</form>
${accountNav(pageContext, formToken)}`,
  );
}

/** `isCollected`: a gateway has collected it. */
export function ownKeySentPage(pageContext: PageContext, formToken: string, isCollected: boolean): string {
  const t = webmailTexts(pageContext.language);
  return page(
    pageContext,
    t('ownKey.doneTitle'),
    html`<p role="status">${isCollected ? t('ownKey.done') : t('ownKey.pending')}</p>
<p><a href="./inbox">${t('mailbox.inbox')}</a></p>
${accountNav(pageContext, formToken)}`,
  );
}

/** A partner's own account: password, second factor, where somebody is or was signed in, and its end. */

import { alertBox, type Frame, page, timeOf, tokenField } from '#node/partners/page-kit/frame.ts';
import { type Html, html } from '#node/partners/page-kit/html.ts';
import { webmailTexts } from './texts.ts';
import { ways } from './ways.ts';

export interface ShownSignIn {
  readonly id: string;
  readonly atMs: number;
  /** Empty: no browser that we know. */
  readonly browser: string;
  readonly system: string;
  /** Network address. */
  readonly peer: string;
  readonly state: 'here' | 'open' | 'ended';
}

export function accountPage(
  frame: Frame,
  address: string,
  signIns: readonly ShownSignIn[],
  formToken: string,
): string {
  const { root, language } = frame;
  const t = webmailTexts(language);
  return page(
    frame,
    t('account.accountTitle'),
    html`<p>${t('account.accountLead', { address })}</p>
<ul>
<li><a href="${root}password">${t('common.changePasswordTitle')}</a></li>
<li><a href="${root}account/second">${t('twoFactor.title')}</a></li>
<li><a href="${root}account/delete">${t('account.deleteTitle')}</a></li>
</ul>
<h2>${t('account.signInsTitle')}</h2>
<p class="hint">${t('account.signInsLead')}</p>
<ul>${signIns.map((one) => signInRow(frame, one, formToken))}</ul>
${ways(frame, formToken)}`,
  );
}

function signInRow(
  frame: Frame,
  { id, atMs, browser, system, peer, state }: ShownSignIn,
  formToken: string,
): Html {
  const t = webmailTexts(frame.language);
  const name =
    browser === ''
      ? t('account.unknownBrowser')
      : system === ''
        ? browser
        : t('account.browserOn', { browser, system });
  const stateText = { here: t('account.thisSession'), open: t('account.stillSignedIn'), ended: '' }[state];
  return html`<li><p>${timeOf(frame.language, atMs)}<br>${name}, ${peer}${stateText === '' ? null : html`<br><strong>${stateText}</strong>`}</p>
${
  state === 'open'
    ? html`<form method="post" action="${frame.root}account/end">${tokenField(formToken)}<input type="hidden" name="id" value="${id}"><button type="submit" class="quiet">${t('account.endSession')}</button></form>`
    : null
}</li>`;
}

export function deletePage(frame: Frame, formToken: string, isWrong: boolean): string {
  const t = webmailTexts(frame.language);
  return page(
    frame,
    t('account.deleteTitle'),
    html`${isWrong ? alertBox(t('account.wrongCurrentPassword')) : null}
<p>${t('account.deleteLead')}</p>
<form method="post" class="stack">
${tokenField(formToken)}
${passwordField(frame)}
<button type="submit">${t('account.deleteButton')}</button>
</form>
${ways(frame, formToken)}`,
  );
}

/** The one in use. */
export function passwordField({ language }: Frame, id = 'password', name = 'password'): Html {
  return html`<label for="${id}">${webmailTexts(language)('account.currentPassword')}</label>
<input id="${id}" name="${name}" type="password" autocomplete="current-password" autocapitalize="none" spellcheck="false" maxlength="512" required>`;
}

export function deletedPage(frame: Frame): string {
  const t = webmailTexts(frame.language);
  return page({ ...frame, here: null }, t('account.deletedTitle'), html`<p>${t('account.deletedText')}</p>`);
}

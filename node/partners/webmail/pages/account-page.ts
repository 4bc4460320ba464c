/** A partner's own account: password, second factor, where somebody is or was signed in, and its end. */
import { alertBox, type Frame, page, timeOf } from '#node/partners/page-kit/frame.ts';
import { type Html, html } from '#node/partners/page-kit/html.ts';
import { fill, TEXTS } from '#node/partners/page-kit/texts/languages.ts';
import { ACCOUNT_TEXTS } from '#node/partners/webmail/texts/account-texts.ts';
import { SECOND_FACTOR_TEXTS } from '#node/partners/webmail/texts/second-factor-texts.ts';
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
  const texts = ACCOUNT_TEXTS[language];
  return page(
    frame,
    texts.accountTitle,
    html`<p>${fill(texts.accountLead, { address })}</p>
<ul>
<li><a href="${root}password">${TEXTS[language].changeTitle}</a></li>
<li><a href="${root}account/second">${SECOND_FACTOR_TEXTS[language].title}</a></li>
<li><a href="${root}account/delete">${texts.deleteTitle}</a></li>
</ul>
<h2>${texts.signInsTitle}</h2>
<p class="hint">${texts.signInsLead}</p>
<ul>${signIns.map((one) => signInRow(frame, one, formToken))}</ul>
${ways(frame, formToken)}`,
  );
}

function signInRow(
  frame: Frame,
  { id, atMs, browser, system, peer, state }: ShownSignIn,
  formToken: string,
): Html {
  const texts = ACCOUNT_TEXTS[frame.language];
  const name =
    browser === ''
      ? texts.unknownBrowser
      : system === ''
        ? browser
        : fill(texts.browserOn, { browser, system });
  const stateText = { here: texts.thisSession, open: texts.open, ended: '' }[state];
  return html`<li><p>${timeOf(frame.language, atMs)}<br>${name}, ${peer}${stateText === '' ? null : html`<br><strong>${stateText}</strong>`}</p>
${
  state === 'open'
    ? html`<form method="post" action="${frame.root}account/end"><input type="hidden" name="token" value="${formToken}"><input type="hidden" name="id" value="${id}"><button type="submit" class="quiet">${texts.endSession}</button></form>`
    : null
}</li>`;
}

export function deletePage(frame: Frame, formToken: string, isWrong: boolean): string {
  const texts = ACCOUNT_TEXTS[frame.language];
  return page(
    frame,
    texts.deleteTitle,
    html`${isWrong ? alertBox(texts.currentWrong) : null}
<p>${texts.deleteLead}</p>
<form method="post" class="stack">
<input type="hidden" name="token" value="${formToken}">
${passwordField(frame)}
<button type="submit">${texts.deleteButton}</button>
</form>
${ways(frame, formToken)}`,
  );
}

/** The one in use. */
export function passwordField({ language }: Frame, id = 'password', name = 'password'): Html {
  return html`<label for="${id}">${ACCOUNT_TEXTS[language].currentPassword}</label>
<input id="${id}" name="${name}" type="password" autocomplete="current-password" autocapitalize="none" spellcheck="false" maxlength="512" required>`;
}

export function deletedPage(frame: Frame): string {
  const { deletedTitle, deletedText } = ACCOUNT_TEXTS[frame.language];
  return page({ ...frame, here: null }, deletedTitle, html`<p>${deletedText}</p>`);
}

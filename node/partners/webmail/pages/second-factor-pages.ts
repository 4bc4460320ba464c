/** Setting up the second step behind the password, and taking it off. */

import { alertBox, type Frame, page, tokenField, withDate } from '#node/partners/page-kit/frame.ts';
import { type Html, html } from '#node/partners/page-kit/html.ts';
import type { SecondFactor } from '#node/partners/webmail/second-factor/second-factor.ts';
import { passwordField } from './account-page.ts';
import { type PasskeyQuestion, passkeyForm } from './passkey-form.ts';
import { webmailTexts } from './texts.ts';
import { ways } from './ways.ts';

export function secondFactorPage(
  frame: Frame,
  { app, passkeys, recovery }: SecondFactor,
  question: PasskeyQuestion,
  formToken: string,
  trouble: 'password' | 'passkey' | null,
): string {
  const t = webmailTexts(frame.language);
  const told = { password: t('account.wrongCurrentPassword'), passkey: t('twoFactor.passkeyFailed') };

  const since = (atMs: number): Html => html`<p>${withDate(frame.language, t('twoFactor.since'), atMs)}</p>`;
  const remove = (
    what: string,
    label: string,
  ): Html => html`<details><summary>${t('twoFactor.remove')}</summary>
<form method="post" action="${frame.root}account/remove" class="stack" aria-label="${t('twoFactor.remove')}: ${label}">
${tokenField(formToken)}<input type="hidden" name="what" value="${what}">
<p class="hint">${t('twoFactor.removeLead')}</p>
${passwordField(frame, `password-${what}`)}
<button type="submit">${t('twoFactor.remove')}</button></form></details>`;
  return page(
    frame,
    t('twoFactor.title'),
    html`${trouble && alertBox(told[trouble])}
<p>${t('twoFactor.lead')}</p>
<h2>${t('twoFactor.app')}</h2>
${
  app
    ? html`${since(app.atMs)}${remove('app', t('twoFactor.app'))}`
    : html`<p>${t('twoFactor.appOff')}</p><p><a href="${frame.root}account/app">${t('twoFactor.setUpApp')}</a></p>`
}
<h2>${t('twoFactor.passkeys')}</h2>
<p>${t('twoFactor.passkeysLead')}</p>
<ul>${passkeys.map(({ atMs }, i) => html`<li>${since(atMs)}${remove(String(i), `${t('twoFactor.passkeys')} ${i + 1}`)}</li>`)}</ul>
${passkeyForm(frame, formToken, question, t('twoFactor.addPasskey'))}
${
  app === null && passkeys.length === 0
    ? null
    : html`<h2>${t('twoFactor.recoveryTitle')}</h2>
<p>${t('twoFactor.recoveryLeft', { count: recovery.length })}</p>
<form method="post" action="${frame.root}account/recovery">${tokenField(formToken)}<button type="submit" class="quiet">${t('twoFactor.newRecovery')}</button></form>`
}
${ways(frame, formToken)}`,
  );
}

/** `picture`: of the QR code, a data address. */
export function appPage(
  frame: Frame,
  { secret, picture }: { readonly secret: string; readonly picture: string },
  formToken: string,
  isWrong: boolean,
): string {
  const t = webmailTexts(frame.language);
  return page(
    frame,
    t('twoFactor.setUpApp'),
    html`${isWrong ? alertBox(t('twoFactor.appWrong')) : null}
<p>${t('twoFactor.scanLead')}</p>
<p><img src="${picture}" width="240" height="240" alt="${t('twoFactor.qrCode')}"></p>
<p>${t('twoFactor.typedKey')}: <code>${(secret.match(/.{4}/g) ?? []).join(' ')}</code></p>
<form method="post" action="${frame.root}account/app" class="stack">
${tokenField(formToken)}
<label for="code">${t('twoFactor.appCode')}</label>
<input id="code" name="code" type="text" inputmode="numeric" autocomplete="one-time-code" maxlength="12" required>
<button type="submit">${t('twoFactor.finish')}</button>
</form>
${ways(frame, formToken)}`,
  );
}

export function recoveryPage(frame: Frame, codes: readonly string[]): string {
  const t = webmailTexts(frame.language);
  return page(
    { ...frame, here: null },
    t('twoFactor.recoveryTitle'),
    html`<p>${t('twoFactor.recoveryShown')}</p>
<ul>${codes.map((code) => html`<li><code>${code}</code></li>`)}</ul>
<p><a href="${frame.root}account/second">${t('twoFactor.recoverySaved')}</a></p>`,
  );
}

/** Setting up the second step behind the password, and taking it off. */
import { alertBox, type Frame, page, timeOf } from '#node/partners/page-kit/frame.ts';
import { type Html, html } from '#node/partners/page-kit/html.ts';
import { fill } from '#node/partners/page-kit/texts/languages.ts';
import type { SecondFactor } from '#node/partners/webmail/second-factor/second-factor.ts';
import { ACCOUNT_TEXTS } from '#node/partners/webmail/texts/account-texts.ts';
import { SECOND_FACTOR_TEXTS } from '#node/partners/webmail/texts/second-factor-texts.ts';
import { passwordField } from './account-page.ts';
import { type PasskeyQuestion, passkeyForm } from './passkey-form.ts';
import { ways } from './ways.ts';

export function secondFactorPage(
  frame: Frame,
  { app, passkeys, recovery }: SecondFactor,
  question: PasskeyQuestion,
  formToken: string,
  trouble: 'password' | 'passkey' | null,
): string {
  const texts = SECOND_FACTOR_TEXTS[frame.language];
  const told = { password: ACCOUNT_TEXTS[frame.language].currentWrong, passkey: texts.passkeyFailed };
  const [before = '', after = ''] = texts.since.split('{date}');
  const since = (atMs: number): Html => html`<p>${before}${timeOf(frame.language, atMs)}${after}</p>`;
  const remove = (what: string, label: string): Html => html`<details><summary>${texts.remove}</summary>
<form method="post" action="${frame.root}account/remove" class="stack" aria-label="${texts.remove}: ${label}">
<input type="hidden" name="token" value="${formToken}"><input type="hidden" name="what" value="${what}">
<p class="hint">${texts.removeLead}</p>
${passwordField(frame, `password-${what}`)}
<button type="submit">${texts.remove}</button></form></details>`;
  return page(
    frame,
    texts.title,
    html`${trouble && alertBox(told[trouble])}
<p>${texts.lead}</p>
<h2>${texts.app}</h2>
${
  app
    ? html`${since(app.atMs)}${remove('app', texts.app)}`
    : html`<p>${texts.appOff}</p><p><a href="${frame.root}account/app">${texts.setUpApp}</a></p>`
}
<h2>${texts.passkeys}</h2>
<p>${texts.passkeysLead}</p>
<ul>${passkeys.map(({ atMs }, i) => html`<li>${since(atMs)}${remove(String(i), `${texts.passkeys} ${i + 1}`)}</li>`)}</ul>
${passkeyForm(frame, formToken, question, texts.addPasskey)}
${
  app === null && passkeys.length === 0
    ? null
    : html`<h2>${texts.recoveryTitle}</h2>
<p>${fill(texts.recoveryLeft, { count: recovery.length })}</p>
<form method="post" action="${frame.root}account/recovery"><input type="hidden" name="token" value="${formToken}"><button type="submit" class="quiet">${texts.newRecovery}</button></form>`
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
  const texts = SECOND_FACTOR_TEXTS[frame.language];
  return page(
    frame,
    texts.setUpApp,
    html`${isWrong ? alertBox(texts.appWrong) : null}
<p>${texts.scanLead}</p>
<p><img src="${picture}" width="240" height="240" alt="${texts.qrCode}"></p>
<p>${texts.typedKey}: <code>${(secret.match(/.{4}/g) ?? []).join(' ')}</code></p>
<form method="post" action="${frame.root}account/app" class="stack">
<input type="hidden" name="token" value="${formToken}">
<label for="code">${texts.codeOfApp}</label>
<input id="code" name="code" type="text" inputmode="numeric" autocomplete="one-time-code" maxlength="12" required>
<button type="submit">${texts.finish}</button>
</form>
${ways(frame, formToken)}`,
  );
}

export function recoveryPage(frame: Frame, codes: readonly string[]): string {
  const texts = SECOND_FACTOR_TEXTS[frame.language];
  return page(
    { ...frame, here: null },
    texts.recoveryTitle,
    html`<p>${texts.recoveryShown}</p>
<ul>${codes.map((code) => html`<li><code>${code}</code></li>`)}</ul>
<p><a href="${frame.root}account/second">${texts.written}</a></p>`,
  );
}

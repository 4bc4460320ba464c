/** The pages for using, setting up and removing two-factor authentication. */

import {
  alertBox,
  type PageContext,
  page,
  signOutButton,
  tokenField,
  withDate,
} from '#node/partners/page-kit/frame.ts';
import { type Html, html } from '#node/partners/page-kit/html.ts';
import type { SecondFactor } from '#node/partners/webmail/mailbox/second-factor.ts';
import { webmailTexts } from '../mailbox/texts.ts';
import { currentPasswordField } from './account-pages.ts';
import { accountNav } from './navigation.ts';

/** The prompt after the password: an app, email or recovery code, or a passkey. */
export interface TwoFactorPrompt {
  readonly formToken: string;
  /** The kind of code expected. `mailDelayed`: no gateway is connected to send the email. */
  readonly code: 'app' | 'recovery' | 'mail' | 'mailDelayed';
  /** Null if the account has no passkey. */
  readonly passkey: PasskeyChallenge | null;
  /** Where to sign in instead, if the account's passkeys belong to another host name. */
  readonly passkeyUrl?: string | undefined;
  readonly isWrong: boolean;
}

const LEAD_TEXT_KEYS = {
  app: 'appLead',
  recovery: 'recoveryLead',
  mail: 'emailLead',
  mailDelayed: 'emailDelayed',
} as const;

export function twoFactorPromptPage(
  pageContext: PageContext,
  { formToken, code, passkey, passkeyUrl, isWrong }: TwoFactorPrompt,
): string {
  const t = webmailTexts(pageContext.language);

  return page(
    pageContext,
    t('twoFactor.stepTitle'),
    html`${isWrong ? alertBox(t('twoFactor.wrong')) : null}
${passkey && passkeyForm(pageContext, formToken, passkey, t('twoFactor.usePasskey'))}
${passkeyUrl ? html`<p class="note">${t('branding.passkeyElsewhere')} <a href="${passkeyUrl}">${t('branding.signInAt', { host: new URL(passkeyUrl).host })}</a></p>` : null}
<p>${t(`twoFactor.${LEAD_TEXT_KEYS[code]}`)}</p>
<form method="post" action="${pageContext.root}second" class="stack">
${tokenField(formToken)}
<label for="code">${t('twoFactor.code')}</label>
<input id="code" name="code" type="text" autocomplete="one-time-code" autocapitalize="none" spellcheck="false" maxlength="40" required>
<button type="submit">${t('common.continue')}</button>
</form>
${code === 'app' || code === 'recovery' ? html`<p class="hint">${t('twoFactor.allLost')}</p>` : null}
<form method="post" action="${pageContext.root}sign-out" class="ways">${signOutButton(pageContext, formToken)}</form>`,
  );
}

interface FormState {
  readonly formToken: string;
  /** The password or code that was entered is incorrect. */
  readonly isWrong: boolean;
}

/** Asks for the password before the second factors can be changed. */
export function confirmPasswordPage(pageContext: PageContext, { formToken, isWrong }: FormState): string {
  const t = webmailTexts(pageContext.language);
  return page(
    pageContext,
    t('twoFactor.title'),
    html`${isWrong && alertBox(t('account.wrongCurrentPassword'))}
<p>${t('twoFactor.confirmLead')}</p>
<form method="post" action="${pageContext.root}account/confirm" class="stack">
${tokenField(formToken)}
${currentPasswordField(pageContext)}
<button type="submit">${t('common.continue')}</button>
</form>
${accountNav(pageContext, formToken)}`,
  );
}

interface PasskeyRegistration {
  readonly passkeyChallenge: PasskeyChallenge;
  readonly formToken: string;
  /** The last attempt to add a passkey has failed. */
  readonly hasFailed: boolean;
}

export function secondFactorPage(
  pageContext: PageContext,
  { app, passkeys, recovery }: SecondFactor,
  { passkeyChallenge, formToken, hasFailed }: PasskeyRegistration,
): string {
  const t = webmailTexts(pageContext.language);

  const sinceHtml = (atMs: number): Html =>
    html`<p>${withDate(pageContext.language, t('twoFactor.since'), atMs)}</p>`;
  const removeForm = (
    factor: string,
    label: string,
  ): Html => html`<details><summary>${t('twoFactor.remove')}</summary>
<form method="post" action="${pageContext.root}account/remove" class="stack" aria-label="${t('twoFactor.remove')}: ${label}">
${tokenField(formToken)}<input type="hidden" name="what" value="${factor}">
<button type="submit">${t('twoFactor.remove')}</button></form></details>`;
  return page(
    pageContext,
    t('twoFactor.title'),
    html`${hasFailed && alertBox(t('twoFactor.passkeyFailed'))}
<p>${t('twoFactor.lead')}</p>
<h2>${t('twoFactor.app')}</h2>
${
  app
    ? html`${sinceHtml(app.atMs)}${removeForm('app', t('twoFactor.app'))}`
    : html`<p>${t('twoFactor.appOff')}</p><p><a href="${pageContext.root}account/app">${t('twoFactor.setUpApp')}</a></p>`
}
<h2>${t('twoFactor.passkeys')}</h2>
<p>${t('twoFactor.passkeysLead')}</p>
<ul>${passkeys.map(({ atMs }, i) => html`<li>${sinceHtml(atMs)}${removeForm(String(i), `${t('twoFactor.passkeys')} ${i + 1}`)}</li>`)}</ul>
${passkeyForm(pageContext, formToken, passkeyChallenge, t('twoFactor.addPasskey'))}
${
  app === null && passkeys.length === 0
    ? null
    : html`<h2>${t('twoFactor.recoveryTitle')}</h2>
<p>${t('twoFactor.recoveryLeft', { count: recovery.length })}</p>
<form method="post" action="${pageContext.root}account/recovery">${tokenField(formToken)}<button type="submit" class="quiet">${t('twoFactor.newRecovery')}</button></form>`
}
${accountNav(pageContext, formToken)}`,
  );
}

/** `uri` is the `otpauth:` URI, and `qrCodeUrl` its QR code as a `data:` URL. */
export function appPage(
  pageContext: PageContext,
  { secret, uri, qrCodeUrl }: { readonly secret: string; readonly uri: string; readonly qrCodeUrl: string },
  { formToken, isWrong }: FormState,
): string {
  const t = webmailTexts(pageContext.language);
  return page(
    pageContext,
    t('twoFactor.setUpApp'),
    html`${isWrong ? alertBox(t('twoFactor.appWrong')) : null}
<p>${t('twoFactor.sameDevice')}</p>
<p><a class="button" href="${uri}">${t('twoFactor.openApp')}</a></p>
<p>${t('twoFactor.scanLead')}</p>
<p><img src="${qrCodeUrl}" width="240" height="240" alt="${t('twoFactor.qrCode')}"></p>
<p>${t('twoFactor.typedKey')}: <code>${(secret.match(/.{4}/g) ?? []).join(' ')}</code></p>
<form method="post" action="${pageContext.root}account/app" class="stack">
${tokenField(formToken)}
<label for="code">${t('twoFactor.appCode')}</label>
<input id="code" name="code" type="text" inputmode="numeric" autocomplete="one-time-code" maxlength="12" required>
<button type="submit">${t('twoFactor.finish')}</button>
</form>
${accountNav(pageContext, formToken)}`,
  );
}

export function recoveryPage(pageContext: PageContext, codes: readonly string[]): string {
  const t = webmailTexts(pageContext.language);
  return page(
    { ...pageContext, returnPath: null },
    t('twoFactor.recoveryTitle'),
    html`<p>${t('twoFactor.recoveryShown')}</p>
<ul>${codes.map((code) => html`<li><code>${code}</code></li>`)}</ul>
<p><a href="${pageContext.root}account/second">${t('twoFactor.recoverySaved')}</a></p>`,
  );
}

/** The data of a form that the script fills with the browser's passkey response (node/partners/webmail/assets/passkey.js). */
export interface PasskeyChallenge {
  /** `make` registers a new passkey, and `use` authenticates with one. The script reads this value. */
  readonly operation: 'make' | 'use';
  readonly challenge: string;
  readonly rpId: string;
  /** The ids of the existing passkeys. */
  readonly credentialIds: readonly string[];
  /** `account` is the partner's address, and `user` an opaque id. */
  readonly account: string;
  readonly user: string;
}

function passkeyForm(
  { language, root, branding }: PageContext,
  formToken: string,
  { operation, challenge, rpId, credentialIds, account, user }: PasskeyChallenge,
  button: string,
): Html {
  const t = webmailTexts(language);
  const action = operation === 'use' ? 'second' : 'account/passkey';
  return html`<form method="post" action="${root}${action}" class="passkey-only" hidden data-passkey="${operation}" data-challenge="${challenge}" data-rp="${rpId}" data-known="${credentialIds.join(' ')}" data-account="${account}" data-user="${user}" data-organisation="${branding.organisation}" data-failed="${t('twoFactor.passkeyFailed')}">
${tokenField(formToken)}
<input type="hidden" name="passkey" value="">
<button type="submit">${button}</button>
<p role="status"></p>
</form>
<noscript><p class="hint">${t('twoFactor.needsScript')}</p></noscript>
<script src="${root}passkey.js" defer></script>`;
}

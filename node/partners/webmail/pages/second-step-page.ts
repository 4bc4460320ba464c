/** Behind the password: a code of the app, of a mail or for recovery, or a passkey. */

import { alertBox, type Frame, page, signOutButton, tokenField } from '#node/partners/page-kit/frame.ts';
import { html } from '#node/partners/page-kit/html.ts';
import { type PasskeyQuestion, passkeyForm } from './passkey-form.ts';
import { webmailTexts } from './texts.ts';

export interface SecondStep {
  readonly formToken: string;
  /** What the field for a code is for; `mailAway`: no gateway is there to send it. */
  readonly code: 'app' | 'recovery' | 'mail' | 'mailAway';
  /** Null: there is none to use. */
  readonly passkey: PasskeyQuestion | null;
  readonly isWrong: boolean;
}

const LEADS = {
  app: 'appLead',
  recovery: 'recoveryLead',
  mail: 'emailLead',
  mailAway: 'emailDelayed',
} as const;

export function secondStepPage(frame: Frame, { formToken, code, passkey, isWrong }: SecondStep): string {
  const t = webmailTexts(frame.language);

  return page(
    frame,
    t('twoFactor.stepTitle'),
    html`${isWrong ? alertBox(t('twoFactor.wrong')) : null}
${passkey && passkeyForm(frame, formToken, passkey, t('twoFactor.usePasskey'))}
<p>${t(`twoFactor.${LEADS[code]}`)}</p>
<form method="post" action="${frame.root}second" class="stack">
${tokenField(formToken)}
<label for="code">${t('twoFactor.code')}</label>
<input id="code" name="code" type="text" autocomplete="one-time-code" autocapitalize="none" spellcheck="false" maxlength="40" required>
<button type="submit">${t('common.continue')}</button>
</form>
${code === 'app' || code === 'recovery' ? html`<p class="hint">${t('twoFactor.allLost')}</p>` : null}
<form method="post" action="${frame.root}sign-out" class="ways">${signOutButton(frame, formToken)}</form>`,
  );
}

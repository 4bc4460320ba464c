/** Behind the password: a code of the app, of a mail or for recovery, or a passkey. */
import { alertBox, type Frame, page } from '#node/partners/page-kit/frame.ts';
import { html } from '#node/partners/page-kit/html.ts';
import { TEXTS } from '#node/partners/page-kit/texts/languages.ts';
import { SECOND_FACTOR_TEXTS } from '#node/partners/webmail/texts/second-factor-texts.ts';
import { type PasskeyQuestion, passkeyForm } from './passkey-form.ts';

export interface SecondStep {
  readonly formToken: string;
  /** What the field for a code is for; `mailAway`: no gateway is there to send it. */
  readonly code: 'app' | 'recovery' | 'mail' | 'mailAway';
  /** Null: there is none to use. */
  readonly passkey: PasskeyQuestion | null;
  readonly isWrong: boolean;
}

export function secondStepPage(frame: Frame, { formToken, code, passkey, isWrong }: SecondStep): string {
  const texts = SECOND_FACTOR_TEXTS[frame.language];
  const common = TEXTS[frame.language];
  const { appLead: app, recoveryLead: recovery, mailLead: mail, mailAway } = texts;
  return page(
    frame,
    texts.stepTitle,
    html`${isWrong ? alertBox(texts.wrong) : null}
${passkey && passkeyForm(frame, formToken, passkey, texts.usePasskey)}
<p>${{ app, recovery, mail, mailAway }[code]}</p>
<form method="post" action="${frame.root}second" class="stack">
<input type="hidden" name="token" value="${formToken}">
<label for="code">${texts.code}</label>
<input id="code" name="code" type="text" autocomplete="one-time-code" autocapitalize="none" spellcheck="false" maxlength="40" required>
<button type="submit">${common.open}</button>
</form>
${code === 'app' || code === 'recovery' ? html`<p class="hint">${texts.allLost}</p>` : null}
<form method="post" action="${frame.root}sign-out" class="ways"><input type="hidden" name="token" value="${formToken}"><button type="submit" class="quiet">${common.signOut}</button></form>`,
  );
}

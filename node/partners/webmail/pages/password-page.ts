/** Choosing another password, of one's own accord or after the first sign-in. */
import { alertBox, type Frame } from '#node/partners/page-kit/frame.ts';
import { html } from '#node/partners/page-kit/html.ts';
import { chooseForm, type PasswordForm as PortalForm } from '#node/partners/page-kit/password-form.ts';
import { TEXTS } from '#node/partners/page-kit/texts/languages.ts';
import { ACCOUNT_TEXTS } from '#node/partners/webmail/texts/account-texts.ts';
import { passwordField } from './account-page.ts';

export interface PasswordForm extends PortalForm {
  readonly isFirst: boolean;
  /** What was typed as the password in use is not it. */
  readonly isWrong: boolean;
  /** For programs that keep passwords. */
  readonly address: string;
}

export function passwordPage(frame: Frame, form: PasswordForm): string {
  const { inviteTitle, choose, changeTitle, change } = TEXTS[frame.language];
  const { firstLead, passwordLead, currentWrong } = ACCOUNT_TEXTS[frame.language];
  const { isFirst, isWrong, address } = form;
  const before = html`${isWrong ? alertBox(currentWrong) : null}
<input type="text" name="username" autocomplete="username" value="${address}" hidden>
${isFirst ? null : passwordField(frame, 'current', 'current')}`;
  const words = isFirst
    ? { title: inviteTitle, lead: firstLead, button: choose }
    : { title: changeTitle, lead: passwordLead, button: change };
  return chooseForm(frame, { ...words, before }, form);
}

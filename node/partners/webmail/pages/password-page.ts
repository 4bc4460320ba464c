/** Choosing another password, of one's own accord or after the first sign-in. */

import { alertBox, type Frame } from '#node/partners/page-kit/frame.ts';
import { html } from '#node/partners/page-kit/html.ts';
import { type PasswordForm, chooseForm } from '#node/partners/page-kit/password-form.ts';
import { passwordField } from './account-page.ts';
import { webmailTexts } from './texts.ts';

export interface AccountPasswordForm extends PasswordForm {
  readonly isFirst: boolean;
  /** What was typed as the password in use is not it. */
  readonly isWrong: boolean;
  /** For programs that keep passwords. */
  readonly address: string;
}

export function passwordPage(frame: Frame, form: AccountPasswordForm): string {
  const t = webmailTexts(frame.language);
  const { isFirst, isWrong, address } = form;
  const before = html`${isWrong ? alertBox(t('account.wrongCurrentPassword')) : null}
<input type="text" name="username" autocomplete="username" value="${address}" hidden>
${isFirst ? null : passwordField(frame, 'current', 'current')}`;
  const words = isFirst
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
  return chooseForm(frame, { ...words, before }, form);
}

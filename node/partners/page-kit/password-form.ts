/** The page for choosing a password, after an invitation or to change the current one. */

import type { PasswordProblem } from '#domain/partners/pdf/password-form.ts';
import { alertBox, type PageContext, page, tokenField } from './frame.ts';
import { type Html, html } from './html.ts';
import { passwordField } from './secret-fields.ts';
import { pageTexts } from './texts.ts';

export interface PasswordForm {
  readonly charactersMin: number;
  readonly problem: PasswordProblem | 'differ' | null;
  /** Set for a signed-in user. */
  readonly formToken: string | null;
  /** The name under which a password manager saves the password. */
  readonly username?: string;
}

interface PageContent {
  readonly title: string;
  readonly lead: string;
  readonly button: string;
  /** Fields that precede the new password, and take the focus from it. */
  readonly before?: Html | null;
}

export function choosePasswordPage(
  pageContext: PageContext,
  { title, lead, button, before = null }: PageContent,
  form: PasswordForm,
): string {
  const { language } = pageContext;
  const t = pageTexts(language);
  const { username = '', charactersMin } = form;
  const rule = t('common.passwordRule', { count: charactersMin });
  return page(
    pageContext,
    title,
    html`${form.problem === null ? null : alertBox(t(`common.passwordProblems.${form.problem}`))}
<p>${lead}</p>
<form method="post" class="stack">
${form.formToken === null ? null : tokenField(form.formToken)}
${before}
${passwordField(language, { label: t('common.newPassword'), hint: rule, isNew: true, charactersMin, username, hasFocus: before === null })}
${passwordField(language, { name: 'again', label: t('common.repeatPassword'), isNew: true })}
<button type="submit">${button}</button>
</form>`,
  );
}

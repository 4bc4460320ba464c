/** The page for choosing a password, after an invitation or to change the current one. */

import type { PasswordProblem } from '#domain/partners/pdf/password-form.ts';
import { alertBox, type PageContext, page, tokenField } from './frame.ts';
import { type Html, html } from './html.ts';
import { pageTexts } from './texts.ts';

export interface PasswordForm {
  readonly charactersMin: number;
  readonly problem: PasswordProblem | 'differ' | null;
  /** Set for a signed-in user. */
  readonly formToken: string | null;
}

export function choosePasswordPage(
  pageContext: PageContext,
  { title, lead, button, before }: { title: string; lead: string; button: string; before?: Html },
  form: PasswordForm,
): string {
  const t = pageTexts(pageContext.language);
  return page(
    pageContext,
    title,
    html`${form.problem === null ? null : alertBox(t(`common.passwordProblems.${form.problem}`))}
<p>${lead}</p>
<form method="post" class="stack">
${form.formToken === null ? null : tokenField(form.formToken)}
${before ?? null}
<label for="password">${t('common.newPassword')}</label>
<input id="password" name="password" type="password" autocomplete="new-password" autocapitalize="none" spellcheck="false" maxlength="512" aria-describedby="rule" required>
<p id="rule" class="hint">${t('common.passwordRule', { count: form.charactersMin })}</p>
<label for="again">${t('common.repeatPassword')}</label>
<input id="again" name="again" type="password" autocomplete="new-password" autocapitalize="none" spellcheck="false" maxlength="512" required>
<button type="submit">${button}</button>
</form>`,
  );
}

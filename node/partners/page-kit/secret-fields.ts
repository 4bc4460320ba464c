/** The password and code fields of every form. Each includes its label, and needs a `.stack` CSS container. */

import type { Language } from '#domain/kernel/language.ts';
import { Html, html } from './html.ts';
import { pageTexts } from './texts.ts';

interface FieldOptions {
  readonly label?: string;
  readonly hint?: string;
  readonly hasFocus?: boolean;
}

interface PasswordOptions extends FieldOptions {
  /** The field's name and id; `password` by default. */
  readonly name?: string;
  readonly isNew?: boolean;
  /** The browser then refuses a shorter one, which saves typing it again. */
  readonly charactersMin?: number;
  /** Only if the password is known to consist of digits: a phone's numeric keyboard has no letters. */
  readonly isNumeric?: boolean;
  /** The name under which a password manager saves it, if the form has no field for one. */
  readonly username?: string;
}

/** The script reveals the button that shows and hides the password. */
export function passwordField(language: Language, options: PasswordOptions = {}): Html {
  const t = pageTexts(language);
  const { name = 'password', label = t('common.password'), username = '', charactersMin } = options;
  const { attributes, hint } = fieldExtras(name, options);
  const usernameField =
    username !== '' &&
    html`<input name="username" type="text" autocomplete="username" value="${username}" readonly hidden>`;
  const autocomplete = options.isNew ? 'new-password' : 'current-password';
  const inputMode = options.isNumeric === true && new Html(' inputmode="numeric"');
  const minLength = charactersMin !== undefined && html` minlength="${charactersMin}"`;
  const input = html`<input id="${name}" name="${name}" type="password" autocomplete="${autocomplete}"${inputMode} autocapitalize="none" autocorrect="off" spellcheck="false"${minLength} maxlength="512"${attributes}>`;
  const toggle = html`<button type="button" class="quiet" aria-controls="${name}" data-show="${t('common.showPassword')}" data-hide="${t('common.hidePassword')}" hidden>${t('common.showPassword')}</button>`;
  return html`${usernameField}
<label for="${name}">${label}</label>
<div class="secret">${input}${toggle}</div>
${hint}`;
}

/** The field `code`, which phones offer to fill in from an SMS or an email. */
export function codeField(language: Language, options: FieldOptions = {}): Html {
  const { attributes, hint } = fieldExtras('code', { hasFocus: true, ...options });
  return html`<label for="code">${options.label ?? pageTexts(language)('common.code')}</label>
<input id="code" name="code" class="code" type="text" inputmode="numeric" autocomplete="one-time-code" maxlength="20"${attributes}>
${hint}`;
}

function fieldExtras(name: string, { hint, hasFocus = false }: FieldOptions) {
  const hasHint = hint !== undefined;
  return {
    attributes: html`${hasHint && html` aria-describedby="${name}-hint"`} required${hasFocus && new Html(' autofocus')}`,
    hint: hasHint && html`<p id="${name}-hint" class="hint">${hint}</p>`,
  };
}

/** A form that the script fills with what the browser says of a passkey (node/partners/webmail/assets/passkey.js). */

import type { Frame } from '#node/partners/page-kit/frame.ts';
import { tokenField } from '#node/partners/page-kit/frame.ts';
import { type Html, html } from '#node/partners/page-kit/html.ts';
import { webmailTexts } from './texts.ts';

export interface PasskeyQuestion {
  readonly act: 'make' | 'use';
  readonly challenge: string;
  readonly rpId: string;
  /** Ids of those that there are. */
  readonly known: readonly string[];
  /** The partner's address; an id that says nothing of it. */
  readonly account: string;
  readonly user: string;
}

export function passkeyForm(
  { language, root, look }: Frame,
  formToken: string,
  { act, challenge, rpId, known, account, user }: PasskeyQuestion,
  button: string,
): Html {
  const t = webmailTexts(language);
  const action = act === 'use' ? 'second' : 'account/passkey';
  return html`<form method="post" action="${root}${action}" class="passkey-only" hidden data-passkey="${act}" data-challenge="${challenge}" data-rp="${rpId}" data-known="${known.join(' ')}" data-account="${account}" data-user="${user}" data-organisation="${look.organisation}" data-failed="${t('twoFactor.passkeyFailed')}">
${tokenField(formToken)}
<input type="hidden" name="passkey" value="">
<button type="submit">${button}</button>
<p role="status"></p>
</form>
<noscript><p class="hint">${t('twoFactor.needsScript')}</p></noscript>
<script src="${root}passkey.js" defer></script>`;
}

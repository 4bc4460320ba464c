/** The pages on which a user asks for a new password, and on which the sender issues it. */
import { alertBox, type PageContext, page } from '#node/partners/page-kit/frame.ts';
import { html } from '#node/partners/page-kit/html.ts';
import { webmailTexts } from '../mailbox/texts.ts';
import {
  type AddressForm,
  addressField,
  problemBox,
  type SignInError,
  sendCodeForm,
} from './sign-in-pages.ts';

export function forgotPage(
  pageContext: PageContext,
  { address, offersCode = false }: AddressForm,
  problem: SignInError | null,
): string {
  const t = webmailTexts(pageContext.language);
  return page(
    pageContext,
    t('forgot.title'),
    html`${problemBox(pageContext, problem)}
<p>${t(offersCode ? 'forgot.tryCode' : 'forgot.tryLink')}</p>
<form method="post" action="${pageContext.root}forgot" class="stack">
${addressField(pageContext, address)}
${offersCode && html`<button type="submit" formaction="${pageContext.root}send-code">${t('link.emailButton')}</button>`}
<p>${t('forgot.lead')}</p>
<button type="submit"${offersCode && html` class="quiet"`}>${t('forgot.ask')}</button>
</form>
<p><a href="${pageContext.root}">${t('forgot.back')}</a></p>`,
  );
}

/** The same whether or not the address has an account. */
export function passwordRequestedPage(
  pageContext: PageContext,
  { address, offersCode = false }: AddressForm,
): string {
  const t = webmailTexts(pageContext.language);
  return page(
    pageContext,
    t('forgot.requestedTitle'),
    html`<p class="success" role="status">${t('forgot.requested', { address })}</p>
<p>${t('forgot.next')}</p>
<p>${t(offersCode ? 'forgot.tryCode' : 'account.codeHint')}</p>
${offersCode && sendCodeForm(pageContext, address, t('link.emailButton'))}
<p><a href="${pageContext.root}">${t('forgot.back')}</a></p>`,
  );
}

type ResetState =
  | { readonly kind: 'open' | 'emailed' | 'handedOver' | 'replaced'; readonly address: string }
  | { readonly kind: 'expired' };

/** `state` is null if no gateway responded. */
export function resetPage(pageContext: PageContext, state: ResetState | null): string {
  const t = webmailTexts(pageContext.language);
  const title = t('reset.title');
  if (state === null) return page(pageContext, title, alertBox(t('reset.unavailable')));
  if (state.kind === 'expired') return page(pageContext, title, html`<p>${t('reset.expired')}</p>`);
  const text = t(`reset.${state.kind}`, { address: state.address });
  if (state.kind !== 'open')
    return page(pageContext, title, html`<p class="success" role="status">${text}</p>`);
  return page(
    pageContext,
    title,
    html`<p>${text}</p>
<p>${t('reset.effect')}</p>
<form method="post" class="stack"><input type="hidden" name="confirm" value="yes"><button type="submit">${t('reset.button')}</button></form>`,
  );
}

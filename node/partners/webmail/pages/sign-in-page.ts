/** Address and password; and a page for who comes by a link of another site. */
import { alertBox, type Frame, page } from '#node/partners/page-kit/frame.ts';
import { Html, html } from '#node/partners/page-kit/html.ts';
import { fill, TEXTS, waitText } from '#node/partners/page-kit/texts/languages.ts';
import { ACCOUNT_TEXTS } from '#node/partners/webmail/texts/account-texts.ts';

export type SignInTrouble =
  | { readonly kind: 'wrong' | 'linkUsed' | 'busy' | 'notReady' | 'ended' | 'signedOut' | 'tooManyCodes' }
  | { readonly kind: 'locked'; readonly waitMs: number };

/** `next`: where to go then, below the root. */
export function signInPage(
  frame: Frame,
  { address, next }: { readonly address: string; readonly next: string },
  trouble: SignInTrouble | null,
): string {
  const texts = ACCOUNT_TEXTS[frame.language];
  const common = TEXTS[frame.language];
  const told =
    trouble === null
      ? null
      : trouble.kind === 'locked'
        ? fill(common.locked, { time: waitText(common, trouble.waitMs) })
        : texts[trouble.kind];
  // Where the address is known already, the password is what is missing.
  const [first, second] = [address === '', address !== ''].map((is) => (is ? new Html(' autofocus') : null));
  return page(
    frame,
    texts.signInTitle,
    html`${told === null ? null : trouble?.kind === 'signedOut' ? html`<p role="status">${told}</p>` : alertBox(told)}
<p>${texts.signInLead}</p>
<form method="post" action="${frame.root}sign-in" class="stack">
<input type="hidden" name="next" value="${next}">
<label for="address">${texts.address}</label>
<input id="address" name="address" type="text" inputmode="email" autocomplete="username" autocapitalize="none" spellcheck="false" maxlength="320" value="${address}" required${first ?? null}>
<label for="password">${common.password}</label>
<input id="password" name="password" type="password" autocomplete="current-password" autocapitalize="none" spellcheck="false" maxlength="512" aria-describedby="spelling" required${second ?? null}>
<p id="spelling" class="hint">${texts.passwordHint}</p>
<button type="submit">${texts.signInTitle}</button>
</form>`,
  );
}

/** Goes on by itself, without a script; `?` shows that it has been here. */
export function goingOnPage(frame: Frame, place: string): string {
  const { goingOnTitle, goOn } = ACCOUNT_TEXTS[frame.language];
  const target = `${frame.root}${place}?again`;
  const shown = page(frame, goingOnTitle, html`<p><a href="${target}">${goOn}</a></p>`);
  return shown.replace(
    '</title>',
    () => html`</title>\n<meta http-equiv="refresh" content="0; url=${target}">`.text,
  );
}

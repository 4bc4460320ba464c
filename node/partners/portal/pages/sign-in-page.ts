/** Before sign-in: the password of the conversation, or a plain word why there is no way in. */

import { alertBox, type Frame, page, timeOf } from '#node/partners/page-kit/frame.ts';
import { Html, html } from '#node/partners/page-kit/html.ts';
import { fill, TEXTS, waitText } from '#node/partners/page-kit/texts/languages.ts';

export type SignInTrouble = { readonly kind: 'wrong' } | { readonly kind: 'locked'; readonly waitMs: number };

/** `chosenAtMs`: when the partner chose another password than the one that the letter opens with. */
export function signInPage(
  frame: Frame,
  { chosenAtMs }: { readonly chosenAtMs: number | null },
  trouble: SignInTrouble | null,
): string {
  const texts = TEXTS[frame.language];
  const [before = '', after = ''] = texts.signInChosen.split('{date}');
  const lead =
    chosenAtMs === null
      ? html`${texts.signInLead}`
      : html`${before}${timeOf(frame.language, chosenAtMs)}${after}`;
  return page(
    frame,
    texts.signInTitle,
    html`${trouble === null ? null : alertBox(troubleText(frame, trouble))}
<p>${lead}</p>
<form method="post" class="stack">
<label for="password">${texts.password}</label>
<input id="password" name="password" type="password" autocomplete="off" autocapitalize="none" spellcheck="false" maxlength="512" aria-describedby="spelling" required autofocus>
<p id="spelling" class="hint">${texts.signInHint}</p>
<button type="submit">${texts.open}</button>
</form>`,
  );
}

/** Behind the password: the code that was mailed. `pending`: what the desk wants back with it. */
export function codePage(frame: Frame, pending: string, trouble: SignInTrouble | null): string {
  const texts = TEXTS[frame.language];
  return page(
    frame,
    texts.codeTitle,
    html`${trouble === null ? null : alertBox(troubleText(frame, trouble, texts.codeWrong))}
<p>${texts.codeLead}</p>
<form method="post" action="${frame.root}code" class="stack">
<input type="hidden" name="pending" value="${pending}">
<label for="code">${texts.code}</label>
<input id="code" name="code" type="text" inputmode="numeric" autocomplete="one-time-code" maxlength="20" required autofocus>
<button type="submit">${texts.open}</button>
</form>`,
  );
}

function troubleText({ language }: Frame, trouble: SignInTrouble, wrong?: string): string {
  const texts = TEXTS[language];
  switch (trouble.kind) {
    case 'wrong':
      return wrong ?? texts.wrong;
    case 'locked':
      return fill(texts.locked, { time: waitText(texts, trouble.waitMs) });
  }
}

export type DeadEnd =
  | 'unknown'
  | 'expired'
  | 'codeExpired'
  | 'unavailable'
  | 'used'
  | 'registered'
  | 'changed'
  | 'elsewhere'
  | 'otherLetter'
  | 'signedOut'
  | 'ended';

/** With these the session is over, and what was typed in it. */
const ENDS: readonly DeadEnd[] = ['signedOut', 'ended', 'changed'];

/** A page with nothing to do on it. `message`: what was written and could not be sent; its writer has no other copy. */
export function deadEndPage(frame: Frame, kind: DeadEnd, message = ''): string {
  const texts = TEXTS[frame.language];
  const attribute = ENDS.includes(kind) ? new Html(' data-draft="ended"') : null;
  const kept = html`<div class="stack"><label for="written">${texts.yourText}</label>
<textarea id="written" rows="12" readonly>
${message}</textarea></div>`;
  return page(
    frame,
    texts[`${kind}Title`],
    html`<p${attribute}>${texts[`${kind}Text`]}</p>
${message === '' ? null : kept}`,
  );
}

/** Above each page of an open mailbox: its lists. */

import type { Frame } from '#node/partners/page-kit/frame.ts';
import { type Html, html } from '#node/partners/page-kit/html.ts';
import { MAILBOX_TEXTS } from '#node/partners/webmail/texts/mailbox-texts.ts';
import { WRITING_TEXTS } from '#node/partners/webmail/texts/writing-texts.ts';

export function mailboxNav({ language, root, here }: Pick<Frame, 'language' | 'root' | 'here'>): Html {
  const texts = MAILBOX_TEXTS[language];
  const { drafts, write } = WRITING_TEXTS[language];
  const way = (place: 'inbox' | 'sent' | 'drafts' | 'write', words: string): Html =>
    html`<a href="${root}${place}"${here === place ? html` aria-current="page"` : null}>${words}</a>`;
  return html`<nav class="lists inner" aria-label="${texts.lists}">${way('inbox', texts.inbox)}${way('sent', texts.sent)}${way('drafts', drafts)}${way('write', write)}</nav>`;
}

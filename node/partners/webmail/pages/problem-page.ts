/** What the recall page and the answer page show instead of a message. */

import { alertBox, type PageContext, page } from '#node/partners/page-kit/frame.ts';
import { type Html, html } from '#node/partners/page-kit/html.ts';
import { webmailTexts } from '../mailbox/texts.ts';

/** `path` is relative to the root. */
export const reloadButton = ({ language, root }: PageContext, path: string): Html =>
  html`<p><a class="button" href="${root}${path}">${webmailTexts(language)('recall.reload')}</a></p>`;

/** `retryPath` is null if trying again cannot help. */
export const problemPage = (
  pageContext: PageContext,
  title: string,
  text: string,
  retryPath: string | null,
): string =>
  page(pageContext, title, html`${alertBox(text)}${retryPath && reloadButton(pageContext, retryPath)}`);

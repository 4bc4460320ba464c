/** The page for one message, and the related confirmation and error pages. */

import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { formatSize } from '#domain/partners/notices/date-format.ts';
import { PDF_LABELS } from '#domain/partners/pdf/standard-texts.ts';
import type { MessageHeader } from '#domain/partners/webmail/message-header.ts';
import { type PageContext, page, timeOf, tokenField } from '#node/partners/page-kit/frame.ts';
import { type Html, html } from '#node/partners/page-kit/html.ts';
import { isViewable } from '#node/partners/webmail/mailbox/file-headers.ts';
import type { MessageParts } from '#node/partners/webmail/mailbox/message-parts.ts';
import { webmailTexts } from '../mailbox/texts.ts';
import { partsInPage, rowsHtml } from './message-body.ts';
import { accountNav } from './navigation.ts';

interface AttachmentInfo {
  readonly name: string;
  readonly type: string;
  readonly sizeBytes: number;
}

export interface MessageView {
  readonly name: string;
  readonly header: MessageHeader;
  /** Null if the message exceeds the parser's limits. */
  readonly text: MessageParts | null;
  readonly files: readonly AttachmentInfo[];
  /** The image's index in `files`. */
  readonly fileOf: (picture: MimeEntity) => number;
  readonly showsRemoteImages: boolean;
  /** The names of the adjacent messages. */
  readonly newer: string | null;
  readonly older: string | null;
  readonly formToken: string;
  /** The message was sent as a PDF, so its reader has no account. */
  readonly ofPdf: boolean;
}

export function messagePage(pageContext: PageContext, message: MessageView): string {
  const t = webmailTexts(pageContext.language);
  const labels = PDF_LABELS[pageContext.language];
  const { header, name, files, text, showsRemoteImages } = message;
  const addressRows: [string, string][] = [
    [labels.from, header.from],
    [labels.to, header.to],
    [labels.cc, header.cc],
  ];
  const urls = {
    frame: (number: number) => `./${name}/text/${number}${showsRemoteImages ? '?pictures=1' : ''}`,
    picture: (entity: MimeEntity) => {
      const number = message.fileOf(entity);
      const file = files[number];
      return file && isViewable(file) ? `./${name}/files/${number}?look=1` : null;
    },
  };
  const blocksImages = text?.parts.some((part) => part.kind === 'html' && part.clean.blocksImages) ?? false;
  return page(
    pageContext,
    header.subject || t('mailbox.noSubject'),
    html`${rowsHtml(addressRows)}
<p class="hint">${timeOf(pageContext.language, header.atMs)}</p>
${blocksImages ? html`<div class="held"><p>${t('mailbox.imagesBlocked')}</p><a class="button" href="./${name}?pictures=1">${t('mailbox.showImages')}</a></div>` : null}
<article>${text === null ? html`<p>${t('mailbox.unreadable')}</p>` : partsInPage(text.parts, pageContext.language, urls)}
${text?.parts.length === 0 ? html`<p class="hint">${labels.emptyMessage}</p>` : null}
${text && text.cutTexts.length > 0 ? html`<p class="hint">${t('mailbox.truncated')}</p>` : null}</article>
${filesHtml(pageContext, message)}
${actions(pageContext, message)}
${neighbours(pageContext, message)}
${accountNav(pageContext, message.formToken, !message.ofPdf)}`,
  );
}

function filesHtml({ language }: PageContext, { name, files }: MessageView): Html {
  const t = webmailTexts(language);
  if (files.length === 0) return html``;
  const totalBytes = files.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  const size = formatSize(totalBytes, language);
  const rows = files.map((file, number) => {
    const path = `./${name}/files/${number}`;
    const viewLink = isViewable(file)
      ? html`<a href="${path}?look=1" target="_blank" rel="noopener" aria-label="${t('mailbox.view')}: ${file.name}">${t('mailbox.view')}</a>`
      : null;
    return html`<li><span><bdi>${file.name}</bdi> <span class="hint">${formatSize(file.sizeBytes, language)}</span></span>
<span class="ways-of-file">${viewLink}<a href="${path}" download aria-label="${t('mailbox.save')}: ${file.name}">${t('mailbox.save')}</a></span></li>`;
  });
  return html`<section aria-labelledby="files"><h2 id="files">${t('mailbox.files')}</h2><ul class="attached">${rows}</ul>
${files.length > 1 ? html`<p><a class="button" href="./${name}/files.zip" download>${t('mailbox.saveAll', { size })}</a></p>` : null}</section>`;
}

function actions({ language }: PageContext, { name, formToken, text, ofPdf, header }: MessageView): Html {
  const t = webmailTexts(language);
  const post = (path: string, label: string): Html =>
    html`<li><form method="post" action="./${name}/${path}">${tokenField(formToken)}<button type="submit" class="link">${label}</button></form></li>`;
  return html`<section class="actions" aria-label="${t('mailbox.actions')}">
${
  ofPdf
    ? pdfReplyLink(language, header)
    : name.startsWith('m.')
      ? html`<p class="answers"><a class="button strong" href="./${name}/answer">${t('compose.reply')}</a>
<a class="button" href="./${name}/answer?all=1">${t('compose.replyAll')}</a>
<a class="button" href="./${name}/forward">${t('compose.forward')}</a></p>`
      : null
}
<details><summary>${t('mailbox.more')}</summary><ul>
${name.startsWith('m.') ? post('unread', t('mailbox.markUnread')) : null}
${text === null ? null : html`<li><a href="./${name}/print" target="_blank" rel="noopener">${t('mailbox.print')}</a></li>`}
<li><a href="./${name}/message.eml" download>${t('mailbox.saveMessage')}</a></li>
${text === null || ofPdf ? null : html`<li><a href="./${name}/pdf">${t('mailbox.savePdf')}</a></li>`}
<li><a href="./${name}/delete">${t('mailbox.delete')}</a></li>
</ul></details></section>`;
}

/** Replies to a PDF are written in the portal. */
const pdfReplyLink = (language: PageContext['language'], { answerAt }: MessageHeader): Html | null =>
  answerAt === undefined
    ? null
    : html`<p class="answers"><a class="button strong" href="${answerAt}">${webmailTexts(language)('compose.reply')}</a></p>
<p class="hint">${webmailTexts(language)('pdf.replyHint')}</p>`;

function neighbours({ language }: PageContext, { newer, older }: MessageView): Html {
  const t = webmailTexts(language);
  if (newer === null && older === null) return html``;
  return html`<nav class="pages" aria-label="${t('mailbox.neighbours')}">
${newer === null ? html`<span></span>` : html`<a href="./${newer}" rel="prev">${t('mailbox.newerMessage')}</a>`}
${older === null ? html`<span></span>` : html`<a href="./${older}" rel="next">${t('mailbox.olderMessage')}</a>`}
</nav>`;
}

/** Asks for confirmation before deleting messages. */
export function deletePage(
  pageContext: PageContext,
  messages: readonly { readonly name: string; readonly subject: string }[],
  formToken: string,
): string {
  const t = webmailTexts(pageContext.language);
  const title = t('mailbox.deleteTitle', { count: messages.length });
  return page(
    pageContext,
    title,
    html`<ul>${messages.map(({ subject }) => html`<li><bdi>${subject || t('mailbox.noSubject')}</bdi></li>`)}</ul>
<p>${t('mailbox.deleteWarning')}</p>
<form method="post" action="${pageContext.root}delete">
${tokenField(formToken)}
<input type="hidden" name="sure" value="1">
${messages.map(({ name }) => html`<input type="hidden" name="letter" value="${name}">`)}
<p class="answers"><button type="submit">${t('mailbox.delete')}</button>
<a class="button" href="${pageContext.root}${messages.length === 1 ? `letters/${messages[0]?.name ?? ''}` : 'inbox'}">${t('mailbox.keep')}</a></p>
</form>`,
  );
}

/** Shown if the file of a message or draft is damaged. */
export function damagedPage(pageContext: PageContext): string {
  const t = webmailTexts(pageContext.language);
  return page(pageContext, t('mailbox.damagedTitle'), html`<p>${t('mailbox.damagedText')}</p>`);
}

export function notFoundPage(pageContext: PageContext): string {
  const t = webmailTexts(pageContext.language);
  return page(pageContext, t('mailbox.notFoundTitle'), html`<p>${t('mailbox.notFoundText')}</p>`);
}

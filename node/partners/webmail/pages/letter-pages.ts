/** One letter, and what is asked about letters. */
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { sizeInWords } from '#domain/partners/pdf/date-words.ts';
import { PDF_LABELS } from '#domain/partners/pdf/standard-texts.ts';
import type { LetterHeader } from '#domain/partners/webmail/letter.ts';
import { type Frame, page, timeOf } from '#node/partners/page-kit/frame.ts';
import { type Html, html } from '#node/partners/page-kit/html.ts';
import { fill } from '#node/partners/page-kit/texts/languages.ts';
import { canBeLookedAt } from '#node/partners/webmail/mailbox/file-headers.ts';
import type { LetterParts } from '#node/partners/webmail/mailbox/letter-parts.ts';
import { MAILBOX_TEXTS } from '#node/partners/webmail/texts/mailbox-texts.ts';
import { PDF_LETTER_TEXTS } from '#node/partners/webmail/texts/pdf-letter-texts.ts';
import { WRITING_TEXTS } from '#node/partners/webmail/texts/writing-texts.ts';
import { partsInPage, rowsHtml } from './letter-parts-html.ts';
import { ways } from './ways.ts';

interface ShownFile {
  readonly name: string;
  readonly type: string;
  readonly sizeBytes: number;
}

export interface ShownLetter {
  readonly name: string;
  readonly header: LetterHeader;
  /** Null: it is beyond all limits. */
  readonly text: LetterParts | null;
  readonly files: readonly ShownFile[];
  /** Number among the files. */
  readonly fileOf: (picture: MimeEntity) => number;
  readonly showsInternet: boolean;
  /** Names of the letters before and after this one. */
  readonly newer: string | null;
  readonly older: string | null;
  readonly formToken: string;
  /** It went out as PDF: its reader has no account. */
  readonly ofPdf: boolean;
}

export function letterPage(frame: Frame, letter: ShownLetter): string {
  const texts = MAILBOX_TEXTS[frame.language];
  const labels = PDF_LABELS[frame.language];
  const { header, name, files, text, showsInternet } = letter;
  const people: [string, string][] = [
    [labels.from, header.from],
    [labels.to, header.to],
    [labels.cc, header.cc],
  ];
  const places = {
    frame: (number: number) => `./${name}/text/${number}${showsInternet ? '?pictures=1' : ''}`,
    picture: (entity: MimeEntity) => {
      const number = letter.fileOf(entity);
      const file = files[number];
      return file && canBeLookedAt(file) ? `./${name}/files/${number}?look=1` : null;
    },
  };
  const holdsBack = text?.parts.some((part) => part.kind === 'html' && part.clean.holdsBack) ?? false;
  return page(
    frame,
    header.subject || texts.noSubject,
    html`${rowsHtml(people)}
<p class="hint">${timeOf(frame.language, header.atMs)}</p>
${holdsBack ? html`<div class="held"><p>${texts.picturesHeld}</p><a class="button" href="./${name}?pictures=1">${texts.showPictures}</a></div>` : null}
<article>${text === null ? html`<p>${texts.unreadable}</p>` : partsInPage(text.parts, frame.language, places)}
${text?.parts.length === 0 ? html`<p class="hint">${labels.emptyMessage}</p>` : null}
${text && text.cutTexts.length > 0 ? html`<p class="hint">${texts.cutText}</p>` : null}</article>
${filesHtml(frame, letter)}
${actions(frame, letter)}
${neighbours(frame, letter)}
${ways(frame, letter.formToken, !letter.ofPdf)}`,
  );
}

function filesHtml({ language }: Frame, { name, files }: ShownLetter): Html {
  const texts = MAILBOX_TEXTS[language];
  if (files.length === 0) return html``;
  const size = sizeInWords(
    files.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
    language,
  );
  const rows = files.map((file, number) => {
    const place = `./${name}/files/${number}`;
    const look = canBeLookedAt(file)
      ? html`<a href="${place}?look=1" target="_blank" rel="noopener" aria-label="${texts.look}: ${file.name}">${texts.look}</a>`
      : null;
    return html`<li><span><bdi>${file.name}</bdi> <span class="hint">${sizeInWords(file.sizeBytes, language)}</span></span>
<span class="ways-of-file">${look}<a href="${place}" download aria-label="${texts.save}: ${file.name}">${texts.save}</a></span></li>`;
  });
  return html`<section aria-labelledby="files"><h2 id="files">${texts.files}</h2><ul class="attached">${rows}</ul>
${files.length > 1 ? html`<p><a class="button" href="./${name}/files.zip" download>${fill(texts.saveAll, { size })}</a></p>` : null}</section>`;
}

function actions({ language }: Frame, { name, formToken, text, ofPdf, header }: ShownLetter): Html {
  const texts = MAILBOX_TEXTS[language];
  const writing = WRITING_TEXTS[language];
  const post = (place: string, words: string): Html =>
    html`<li><form method="post" action="./${name}/${place}"><input type="hidden" name="token" value="${formToken}"><button type="submit" class="link">${words}</button></form></li>`;
  return html`<section class="actions" aria-label="${texts.actions}">
${
  ofPdf
    ? answerOfPdf(language, header)
    : name.startsWith('m.')
      ? html`<p class="answers"><a class="button strong" href="./${name}/answer">${writing.answer}</a>
<a class="button" href="./${name}/answer?all=1">${writing.answerAll}</a>
<a class="button" href="./${name}/forward">${writing.forward}</a></p>`
      : null
}
<details><summary>${texts.more}</summary><ul>
${name.startsWith('m.') ? post('unread', texts.setNew) : null}
${text === null ? null : html`<li><a href="./${name}/print" target="_blank" rel="noopener">${texts.print}</a></li>`}
<li><a href="./${name}/message.eml" download>${texts.saveMail}</a></li>
${text === null || ofPdf ? null : html`<li><a href="./${name}/pdf">${texts.savePdf}</a></li>`}
<li><a href="./${name}/delete">${texts.remove}</a></li>
</ul></details></section>`;
}

/** On the page where the answers to all PDFs are written. */
const answerOfPdf = (language: Frame['language'], { answerAt }: LetterHeader): Html | null =>
  answerAt === undefined
    ? null
    : html`<p class="answers"><a class="button strong" href="${answerAt}">${WRITING_TEXTS[language].answer}</a></p>
<p class="hint">${PDF_LETTER_TEXTS[language].answerHint}</p>`;

function neighbours({ language }: Frame, { newer, older }: ShownLetter): Html {
  const texts = MAILBOX_TEXTS[language];
  if (newer === null && older === null) return html``;
  return html`<nav class="pages" aria-label="${texts.neighbours}">
${newer === null ? html`<span></span>` : html`<a href="./${newer}" rel="prev">${texts.newerOne}</a>`}
${older === null ? html`<span></span>` : html`<a href="./${older}" rel="next">${texts.olderOne}</a>`}
</nav>`;
}

/** Asked before letters are deleted. */
export function deletePage(
  frame: Frame,
  letters: readonly { readonly name: string; readonly subject: string }[],
  formToken: string,
): string {
  const texts = MAILBOX_TEXTS[frame.language];
  const title =
    letters.length === 1 ? texts.removeTitle : fill(texts.removeManyTitle, { count: letters.length });
  return page(
    frame,
    title,
    html`<ul>${letters.map(({ subject }) => html`<li><bdi>${subject || texts.noSubject}</bdi></li>`)}</ul>
<p>${texts.removeText}</p>
<form method="post" action="${frame.root}delete">
<input type="hidden" name="token" value="${formToken}">
<input type="hidden" name="sure" value="1">
${letters.map(({ name }) => html`<input type="hidden" name="letter" value="${name}">`)}
<p class="answers"><button type="submit">${texts.remove}</button>
<a class="button" href="${frame.root}${letters.length === 1 ? `letters/${letters[0]?.name ?? ''}` : 'inbox'}">${texts.keep}</a></p>
</form>`,
  );
}

/** Its file, or that of a draft. */
export function damagedPage(frame: Frame): string {
  const { damagedTitle, damagedText } = MAILBOX_TEXTS[frame.language];
  return page(frame, damagedTitle, html`<p>${damagedText}</p>`);
}

export function noLetterPage(frame: Frame): string {
  const { noLetterTitle, noLetterText } = MAILBOX_TEXTS[frame.language];
  return page(frame, noLetterTitle, html`<p>${noLetterText}</p>`);
}

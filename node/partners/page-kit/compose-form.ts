/** The form in which a partner writes: text and files, with what the script needs to know. For the portal and for webmail. */
import type { Language } from '#domain/kernel/language.ts';
import { fill, sizeText, TEXTS } from '#node/partners/page-kit/texts/languages.ts';
import type { Frame } from './frame.ts';
import { type Html, html } from './html.ts';

export interface ReplyLimits {
  readonly filesMax: number;
  /** Of all files of one answer together. */
  readonly bytesMax: number;
  readonly messageBytesMax: number;
}

/** `otherLetter`: the form is not of the letter of this session. */
export type ReplyProblem = FormProblem | 'otherLetter';
export type FormProblem =
  | 'empty'
  | 'noRecipient'
  | 'tooLarge'
  | 'tooMany'
  | 'textTooLong'
  | 'cutOff'
  | 'formTooOld'
  | 'unavailableText';

export interface AnswerFormFacts {
  readonly action: string;
  readonly formToken: string;
  /** Under these two the script keeps what is typed: which letter, and who types. */
  readonly letter: string;
  readonly session: string;
  /** Told when somebody has to sign in again. */
  readonly ended: string;
  /** Id of this submission, made with the form. */
  readonly submission: string;
  readonly message: string;
  /** Above the text, in the form. */
  readonly above?: Html;
  /** Behind the button to send. */
  readonly below?: Html;
  /** Where the script keeps a draft, and what it says then. */
  readonly draft?: { readonly place: string; readonly kept: string; readonly apart: string };
}

/** Without a script each input keeps one choice only, and phones choose one file at a time. */
const PLAIN_INPUTS = 5;

const valuesOf = (language: Language, limits: ReplyLimits) => ({
  size: sizeText(language, limits.bytesMax),
  count: limits.filesMax,
  characters: new Intl.NumberFormat(language).format(limits.messageBytesMax),
});

export function problemText(language: Language, problem: FormProblem, limits: ReplyLimits): string {
  return fill(TEXTS[language][problem], valuesOf(language, limits));
}

export function answerForm({ language }: Frame, limits: ReplyLimits, facts: AnswerFormFacts): Html {
  const texts = TEXTS[language];
  const limit = valuesOf(language, limits);
  const { draft } = facts;
  const more = Array.from({ length: Math.min(PLAIN_INPUTS, limits.filesMax) - 1 }, (_, i) => {
    return html`<input name="file" type="file" multiple aria-label="${`${texts.files} ${i + 2}`}">`;
  });
  const drafting =
    draft &&
    html` data-draft-place="${draft.place}" data-draft-kept="${draft.kept}" data-draft-apart="${draft.apart}"`;
  return html`<form method="post" action="${facts.action}" enctype="multipart/form-data" class="stack" id="reply" data-letter="${facts.letter}" data-session="${facts.session}" data-sending="${texts.sending}" data-failed="${texts.sendFailed}" data-again="${texts.again}" data-ended="${facts.ended}" data-large="${fill(texts.tooLarge, limit)}" data-many="${fill(texts.tooMany, limit)}" data-long="${fill(texts.textTooLong, limit)}" data-remove="${texts.removeFile}" data-bytes-max="${limits.bytesMax}" data-files-max="${limits.filesMax}" data-message-max="${limits.messageBytesMax}"${drafting ?? null}>
<input type="hidden" name="token" value="${facts.formToken}">
<input type="hidden" name="submission" value="${facts.submission}">
${facts.above ?? null}
<label for="message">${texts.message}</label>
<textarea id="message" name="message" rows="12" autocomplete="off">
${facts.message}</textarea>
<p class="hint script-only" hidden>${texts.kept}</p>
<label for="files">${texts.files}</label>
<input id="files" name="file" type="file" multiple aria-describedby="limit">
<noscript class="stack">${more}</noscript>
<ul id="chosen"></ul>
<p id="limit" class="hint">${fill(texts.filesLimit, limit)}</p>
<progress id="progress" max="100" value="0" aria-labelledby="state" hidden></progress>
<p id="state" role="status"></p>
<button type="submit">${texts.send}</button>
${facts.below ?? null}
</form>`;
}

/**
 * Has Tesseract read a sheet. It expects print of one size, and so skips a slogan below a logo, or a line beside artwork.
 * Such phrases get a second attempt, each on a line of its own.
 */
import { PHRASE_LETTERS_MIN } from '#node/formats/pictures/find-writing.ts';
import { drawPhraseList, type OcrSheet, type SheetPhrase } from '#node/formats/pictures/ocr-sheet.ts';
import {
  countDoubtfulLetters,
  type RecognisedText,
  readRecognisedText,
} from '#node/formats/pictures/recognised-text.ts';
import { UNREAD_LETTERS_MAX } from './picture-verdict.ts';
import type { Recognise } from './tesseract.ts';

/** A sheet with more doubtful phrases is a poor scan, for which a second attempt does not help. */
const RETRIED_PHRASES_MAX = 24;
// In line heights.
const LETTER_WIDTH_MIN = 0.4;
const LINE_WIDTH_MAX = 100;
/** A sheet that is no wider than this has no room for a number in print of that size. */
const EMBLEM_SHEET_WIDTH_MAX = 6;

interface SheetResult {
  /** Null if the program crashed or passed a limit. */
  readonly recognised: RecognisedText | null;
  readonly cpuTimeMs: number;
  readonly hasCrashed: boolean;
}

export async function recogniseSheet(sheet: OcrSheet, recognise: Recognise): Promise<SheetResult> {
  const { output, ...firstRun } = await recognise(sheet);
  if (output === null) return { ...firstRun, recognised: null };
  const { doubtfulPhrases, ...first } = readRecognisedText(output, withoutEmblem(sheet));
  const retried = doubtfulPhrases.filter((phrase) => phrase.doubtfulLetters >= 1 && isOneLine(phrase));
  const isReadWell = first.doubtfulLetters <= UNREAD_LETTERS_MAX.logoAfterOcr;
  if (isReadWell || retried.length === 0 || retried.length > RETRIED_PHRASES_MAX)
    return { ...firstRun, recognised: first };

  const list = drawPhraseList(sheet, retried);
  const secondRun = await recognise(list);
  const cpuTimeMs = firstRun.cpuTimeMs + secondRun.cpuTimeMs;
  if (secondRun.output === null) return { ...firstRun, cpuTimeMs, recognised: first };
  const second = readRecognisedText(secondRun.output, list);
  const gainedLetters = Math.max(0, countDoubtfulLetters(retried) - second.doubtfulLetters);
  const recognised = {
    text: first.text + second.text,
    doubtfulLetters: first.doubtfulLetters - gainedLetters,
    hasDoubtfulNumber: first.hasDoubtfulNumber || second.hasDoubtfulNumber,
  };
  return { ...firstRun, cpuTimeMs, recognised };
}

/** The emblem or stylised name of a logo need not be read. It is the tallest phrase, if that is short and very large. */
function withoutEmblem(sheet: OcrSheet): OcrSheet {
  const measureHeight = ({ top, bottom }: SheetPhrase): number => bottom - top;
  const [emblem] = sheet.phrases
    .filter(({ letters }) => letters >= PHRASE_LETTERS_MIN && letters <= UNREAD_LETTERS_MAX.logoAfterOcr)
    .sort((a, b) => measureHeight(b) - measureHeight(a));
  if (emblem === undefined || sheet.width > EMBLEM_SHEET_WIDTH_MAX * measureHeight(emblem)) return sheet;
  return { ...sheet, phrases: sheet.phrases.filter((phrase) => phrase !== emblem) };
}

/** Several lines that a grid has joined would shrink to a smudge, which might pass for a word. */
function isOneLine({ left, top, right, bottom, letters }: SheetPhrase): boolean {
  const width = (right - left) / (bottom - top);
  return bottom > top && width >= letters * LETTER_WIDTH_MIN && width <= LINE_WIDTH_MAX;
}

/** Turns Tesseract's table of words into text, and measures how much of the writing it has missed. */
import { PHRASE_LETTERS_MIN } from './find-writing.ts';
import type { OcrSheet, SheetPhrase } from './ocr-sheet.ts';
import type { Box } from './strokes.ts';

export interface RecognisedText {
  /** A tab separates cells, and a line feed ends a row. */
  readonly text: string;
  /** An estimate of the letters that were skipped, or read with low confidence. */
  readonly doubtfulLetters: number;
  /** Some of them seem to be a number, in which one wrong digit would hide a match. */
  readonly hasDoubtfulNumber: boolean;
}

export interface DoubtfulPhrase extends SheetPhrase {
  readonly doubtfulLetters: number;
}

interface SheetText extends RecognisedText {
  readonly doubtfulPhrases: readonly DoubtfulPhrase[];
}

interface Word extends Readonly<Box> {
  readonly line: string;
  readonly confidence: number;
  readonly text: string;
}

/** In percent. Misread handwriting often reaches 60. */
const CONFIDENCE_MIN = 75;
/** In line heights. */
const CELL_GAP_MIN = 1;
/** The side of a square in the map of what was read, in pixels. */
const CELL = 4;
/** How far to either side of a word the writing counts as read, in word heights. */
const WORD_MARGIN = 0.6;
/** Artwork is often misread as a few digits. */
const NUMBER_DIGITS_MIN = 5;

export function readRecognisedText(tsv: string, sheet: OcrSheet): SheetText {
  const words = tsv.split('\n').flatMap(parseWord);
  const lines = [...Map.groupBy(words, ({ line }) => line).values()];
  const doubtfulPhrases = findDoubtfulPhrases(
    words.filter(({ confidence }) => confidence >= CONFIDENCE_MIN),
    sheet,
  );
  return {
    text: lines.map(formatLine).join(''),
    doubtfulPhrases,
    doubtfulLetters: countDoubtfulLetters(doubtfulPhrases),
    hasDoubtfulNumber: lines.some(hasDoubtfulNumber),
  };
}

export const countDoubtfulLetters = (phrases: readonly DoubtfulPhrase[]): number =>
  Math.round(phrases.reduce((sum, { doubtfulLetters }) => sum + doubtfulLetters, 0));

/** The columns are level, page, block, paragraph, line, word, left, top, width, height, confidence and text. Words are level 5. */
function parseWord(row: string): Word[] {
  const fields = row.split('\t');
  const text = fields[11]?.trim() ?? '';
  // A bar is what remains of a grid line.
  if (fields[0] !== '5' || /^\|*$/.test(text)) return [];
  const [left = 0, top = 0, width = 0, height = 0, confidence = 0] = fields.slice(6, 11).map(Number);
  return [
    {
      line: fields.slice(1, 5).join(),
      left,
      top,
      right: left + width,
      bottom: top + height,
      confidence,
      text,
    },
  ];
}

function hasDoubtfulNumber(line: readonly Word[]): boolean {
  const numbers = line.filter(({ text }) => /\d/.test(text));
  const digits = numbers.reduce((sum, { text }) => sum + text.replace(/\D/g, '').length, 0);
  return digits >= NUMBER_DIGITS_MIN && numbers.some(({ confidence }) => confidence < CONFIDENCE_MIN);
}

function formatLine(words: readonly Word[]): string {
  const heights = words.map(({ top, bottom }) => bottom - top).sort((a, b) => a - b);
  const cellGap = CELL_GAP_MIN * heights[heights.length >> 1]!;
  const parts = words.map(({ text, right }, i) => {
    const next = words[i + 1];
    if (next === undefined) return `${text}\n`;
    return next.left - right > cellGap ? `${text}\t` : `${text} `;
  });
  return parts.join('');
}

/** The letters of a phrase are doubtful in proportion to the part of its middle that is not near a word. */
function findDoubtfulPhrases(words: readonly Word[], { width, height, phrases }: OcrSheet): DoubtfulPhrase[] {
  const columns = Math.ceil(width / CELL);
  const isRead = new Uint8Array(columns * Math.ceil(height / CELL));
  const toCell = (x: number, y: number): number =>
    Math.floor(y / CELL) * columns + Math.floor(Math.min(width - 1, Math.max(0, x)) / CELL);
  for (const { left, top, right, bottom, text } of words) {
    const size = bottom - top;
    // Tesseract sometimes stretches one character over a word that it cannot read.
    if (right - left > 2 * size * (text.length + 1)) continue;
    for (let y = Math.max(0, top); y < Math.min(height, bottom + CELL); y += CELL)
      isRead.fill(1, toCell(left - size * WORD_MARGIN, y), toCell(right + size * WORD_MARGIN, y) + 1);
  }
  const doubtful: DoubtfulPhrase[] = [];
  for (const phrase of phrases) {
    const { left, top, right, bottom, letters } = phrase;
    if (letters < PHRASE_LETTERS_MIN) continue;
    const middle = isRead.subarray(toCell(left, (top + bottom) / 2), toCell(right, (top + bottom) / 2) + 1);
    const readShare = middle.reduce((sum, cell) => sum + cell, 0) / Math.max(1, middle.length);
    if (readShare < 1) doubtful.push({ ...phrase, doubtfulLetters: letters * (1 - readShare) });
  }
  return doubtful;
}

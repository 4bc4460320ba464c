/** Recognises cells that a failed formula or a wrong encoding has damaged. */

import type { Warn } from './import-warnings.ts';
import type { Row } from './table-layout.ts';

const QUOTED_CHARS_MAX = 60; // Of a cell that a warning quotes.

/** What a spreadsheet shows for a failed formula, in English, German, Dutch and French. */
const FORMULA_ERROR =
  /^#(?:N\/[AB]|NV|DIV\/0!|(?:NAME|NAAM|NOM)\?|(?:REF|BEZUG|VERW|VALUE|WERT|WAARDE|VALEUR|SPILL)!)$/;

/** Warns about the row's first damaged cell. */
export function warnAboutDamagedText(row: Row, warn: Warn): void {
  const cells = row.cells('name', 'first-name', 'last-name', 'attribute', 'groups', 'group', 'members');
  for (const { title, text } of cells) {
    if (FORMULA_ERROR.test(text)) {
      warn('formulaError', { line: row.line, column: title, value: text });
      return;
    }
    if (!/[?\ufffdÃ\u0080-\u009f]/.test(text)) continue;
    const words = text.split(/[\s,;|=]/);
    const lost = findWordWithLostLetters(words);
    const garbled = findGarbledWord(words);
    if (lost) warn('lostLetters', { line: row.line, word: lost.slice(0, QUOTED_CHARS_MAX) });
    else if (garbled) warn('garbledLetters', { line: row.line, word: garbled.slice(0, QUOTED_CHARS_MAX) });
    if (lost || garbled) return;
  }
}

/** An ASCII export replaces other letters with question marks, and in "CSV (MS-DOS)" `ü` reads as a control character. */
const findWordWithLostLetters = (words: readonly string[]): string | undefined =>
  words
    .map((word) => word.replace(/(?<!Ã)[\u0080-\u009f]/g, '?'))
    .find((word) => /\p{L}[?\ufffd]|[?\ufffd][\p{L}?\ufffd]/u.test(word));

/** UTF-8 that was opened as "ANSI" has `Ã¼` for `ü`. */
const findGarbledWord = (words: readonly string[]): string | undefined =>
  words.find((word) => /Ã[\u0080-\u00bfŸœ„–]/.test(word));

/** Finds the labels and column headings that mark a nearby code as a diagnosis. */
import type { TextWindow } from './text-windows.ts';

/** `DX` also names processors and lenses, so it needs a colon, the end of a cell, or a code. */
const LABEL =
  /icd(?<![a-z]icd)(?=[\s\d.:,;|"'()_-]|code|$)|cim[ -]?10|diagnos(?!tics|tik)|(?:dx|diag)(?<=[\s,;|"(_](?:dx|diag))(?=[._ ]?\d?(?:[:\t\n,;|"]|code| ?[a-z]\d\d))/gi;
/** From a label or a code to a category: a colon and a title, or only words that connect them. */
const LEAD_IN =
  /^[^\n:]{0,20}:.*$|^\p{L}*(?:[^\p{L}]|\b(?:is|ist|of|and|und|en|et|or|oder|codes?|gm|cm|who|nach|lautet)\b)*$/iu;
/** A category that begins a line or a cell, or stands in brackets. */
const SET_OFF = /(?:[\n\t(:[]|\n[-*•]) ?$/;

const SET_OFF_CHARS_MAX = 4;
const LABEL_CHARS_MAX = 300;
/** For a category alone, such as `I10`, which is also a common form of other codes. */
const CLOSE_LABEL_CHARS_MAX = 60;
const HEADING_CHARS_MAX = 30;
const HEADING_ROW_CHARS_MAX = 1_000;
const CODE_CHARS_MAX = 12;
const DELIMITERS = ['\t', ';', '|', ','];

/** The columns whose headings are labels. */
interface Table {
  readonly delimiter: string;
  readonly columns: Set<number>;
}

/** The labels of one text. For each window, call `open`, and then `advanceTo` from left to right. */
export class DiagnosisLabels {
  #window: Omit<TextWindow, 'codes'> = { text: '', from: 0, to: 0, offset: 0 };
  #pending: RegExpExecArray | null = null;
  /** Positions in the whole text. A label stays in force through a list of codes, however long. */
  #labelEnd = -Infinity;
  #listEnd = -Infinity;
  /** The label names the classification, and not merely a diagnosis, which cars and networks get too. */
  #isExplicit = false;
  #table: Table | null = null;
  /** How far the columns of the window have been counted. */
  #cursor = { position: 0, column: 0, isQuoted: false };

  open(window: TextWindow): void {
    this.#window = window;
    this.#cursor.position = window.from;
    this.#findLabel(window.from);
  }

  advanceTo(position: number): void {
    for (let label = this.#pending; label !== null && label.index < position; label = this.#pending) {
      const end = label.index + label[0].length;
      const suffix = this.#window.text.slice(end, end + HEADING_CHARS_MAX);
      const isAdjacent = this.#window.offset + label.index - this.#labelEnd < HEADING_CHARS_MAX;
      this.#isExplicit =
        !/^diag/i.test(label[0]) ||
        /^[a-z]{0,2}[ _-]?(?:code|schlüssel)/i.test(suffix) ||
        (isAdjacent && this.#isExplicit);
      this.#labelEnd = this.#window.offset + end;
      this.#readHeading(label.index, suffix);
      this.#findLabel(end);
    }
    this.#countColumns(position);
  }

  /** `needsExplicit`: the spelling is unusual, as in `F321`. */
  covers(start: number, { isDotted, needsExplicit }: { isDotted: boolean; needsExplicit: boolean }): boolean {
    if (this.#isInColumn(start)) return true;
    if (needsExplicit && !this.#isExplicit) return false;
    const { text, offset } = this.#window;
    const distance = offset + start - Math.max(this.#labelEnd, this.#listEnd);
    if (distance > LABEL_CHARS_MAX) return false;
    if (isDotted) return true;
    const between = text.slice(Math.max(0, start - distance), start);
    if (/\p{L}{4}[.!?]\s/u.test(between)) return false;
    return (
      (distance <= CLOSE_LABEL_CHARS_MAX && LEAD_IN.test(between)) ||
      SET_OFF.test(between.slice(-SET_OFF_CHARS_MAX))
    );
  }

  markListed(start: number, end: number): void {
    if (this.#labelEnd !== -Infinity && !this.#isInColumn(start)) this.#listEnd = this.#window.offset + end;
  }

  #findLabel(position: number): void {
    LABEL.lastIndex = position;
    this.#pending = LABEL.exec(this.#window.text);
  }

  #isInColumn(start: number): boolean {
    const { column } = this.#cursor;
    if (!this.#table?.columns.has(column)) return false;
    // Any line has a first column, so there the cell must end after the code.
    return (
      column > 0 || this.#window.text.slice(start, start + CODE_CHARS_MAX).includes(this.#table.delimiter)
    );
  }

  /** A heading is a short cell with a label. */
  #readHeading(start: number, suffix: string): void {
    const { text } = this.#window;
    const prefix = text.slice(Math.max(0, start - HEADING_CHARS_MAX), start);
    const opening = /([\n\t;|,])[^\n\t;|,]*$/.exec(prefix)?.[1];
    const closing = /^[^\n\t;|,:]*([\n\t;|]|,(?! \p{Ll}))/u.exec(suffix)?.[1];
    const delimiter = DELIMITERS.find((candidate) => candidate === opening || candidate === closing);
    if (opening === undefined || closing === undefined || delimiter === undefined) return;
    if (this.#table?.delimiter !== delimiter) {
      this.#table = { delimiter, columns: new Set() };
      const from = Math.max(0, start - HEADING_ROW_CHARS_MAX);
      const position = from + text.slice(from, start).lastIndexOf('\n') + 1;
      this.#cursor = { position, column: 0, isQuoted: false };
    }
    this.#countColumns(start);
    this.#table.columns.add(this.#cursor.column);
  }

  #countColumns(position: number): void {
    if (this.#table === null) return;
    const { text } = this.#window;
    const { delimiter } = this.#table;
    const cursor = this.#cursor;
    for (; cursor.position < position; cursor.position += 1) {
      const character = text[cursor.position];
      if (character === '\n') {
        cursor.column = 0;
        cursor.isQuoted = false;
      } else if (character === '"' && delimiter !== '\t') cursor.isQuoted = !cursor.isQuoted;
      else if (character === delimiter && !cursor.isQuoted) cursor.column += 1;
    }
  }
}

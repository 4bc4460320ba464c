/** Locates positions of a text in the rows and columns of tables, whose cells end with a tab, `;`, `|` or `,`. */
import { LINE_MAX } from './text-windows.ts';

export const DELIMITERS = ['\t', ';', '|', ','] as const;
export type Delimiter = (typeof DELIMITERS)[number];

export interface Cell {
  readonly delimiter: Delimiter;
  /** Identifies the column. It combines the cell's index with the delimiter, so it is not itself an index. */
  readonly column: number;
  /** The number of cells in the row. */
  readonly width: number;
  readonly start: number;
}

/** One line of a window. All positions are those in the window. */
export class Line {
  readonly start: number;
  readonly end: number;
  /** Empty if the line is too long to be a row. */
  readonly text: string;
  readonly #hasTab: boolean;
  /** Per delimiter, where each cell starts. */
  readonly #cellStarts: (number[] | undefined)[] = [];

  constructor(window: string, position: number) {
    const end = window.indexOf('\n', position);
    this.start = window.lastIndexOf('\n', position - 1) + 1;
    this.end = end < 0 ? window.length : end;
    this.text = this.end - this.start > LINE_MAX ? '' : window.slice(this.start, this.end);
    this.#hasTab = this.text.includes('\t');
  }

  /** The cell of a number. Except for a tab, a delimiter must touch it, because prose has the same characters. */
  cellAround(start: number, end: number): Cell | null {
    if (this.#hasTab) return this.cellAt(start, '\t');
    if (this.text.length <= end - start) return null;
    const before = this.#skipPadding(start - this.start - 1, -1);
    const after = this.#skipPadding(end - this.start, 1);
    for (const delimiter of DELIMITERS)
      if (before === delimiter || after === delimiter) return this.cellAt(start, delimiter);
    return null;
  }

  /** A delimiter belongs to the cell that it ends. */
  cellAt(position: number, delimiter: Delimiter): Cell {
    const kind = DELIMITERS.indexOf(delimiter);
    const starts = this.#cellStarts[kind] ?? this.#findCellStarts(delimiter);
    this.#cellStarts[kind] = starts;
    let low = 0;
    let high = starts.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >> 1;
      if (starts[middle]! <= position) low = middle;
      else high = middle - 1;
    }
    return { delimiter, column: low * DELIMITERS.length + kind, width: starts.length, start: starts[low]! };
  }

  #findCellStarts(delimiter: Delimiter): number[] {
    const { text, start } = this;
    const starts = [start];
    const hasQuotes = delimiter !== '\t' && text.includes('"');
    let isQuoted = false;
    let index = 0;
    for (let end = text.indexOf(delimiter); end >= 0; end = text.indexOf(delimiter, end + 1)) {
      for (; hasQuotes && index < end; index += 1) if (text[index] === '"') isQuoted = !isQuoted;
      if (!isQuoted) starts.push(start + end + 1);
    }
    return starts;
  }

  /** Returns the first character that is neither a space nor a quote, or an empty string at the edge of the line. */
  #skipPadding(from: number, step: 1 | -1): string {
    for (let index = from; index >= 0 && index < this.text.length; index += step) {
      const character = this.text[index]!;
      if (character !== ' ' && character !== '"' && character !== "'") return character;
    }
    return '';
  }
}

/** Finds the evidence that the words around a number, and the heading of its column, give for or against it. */
import { NUMBER_DETECTORS, type NumberDetector } from './content-query.ts';
import { CONTEXT_LABELS, type ContextKind, DETECTOR_FORMS } from './detector-forms.ts';
import type { Evidence } from './detector-score.ts';
import { type Cell, DELIMITERS, Line } from './table-cells.ts';
import type { TextWindow } from './text-windows.ts';
import { spellings } from './word-symbols.ts';

export type LabelKind = NumberDetector | ContextKind;

export interface LabelEvidence {
  readonly own: Evidence | null;
  readonly neighbour: Evidence | null;
  /** Another label directly before the number, unless its own is in the same sentence. */
  readonly other: Evidence | null;
  /** Another label in the first row of the table. A heading is a guess, so it is dropped if the number has a label. */
  readonly otherHeading: Evidence | null;
  /** Invalid numbers in the rest of the column say nothing about a number that has its label in its own cell. */
  readonly isLabelledInCell: boolean;
}

interface Label {
  readonly kind: LabelKind;
  /** The position in the whole text. */
  readonly end: number;
}

interface Heading {
  readonly width: number;
  readonly kinds: Set<LabelKind>;
}

const NEARBY_CHARS_MAX = 300;
const ADJACENT_CHARS_MAX = 80;
const TRAILING_CHARS_MAX = 32;
const FOLLOWING_CHARS_MAX = 60;
const FOLLOWING_LABELS_MAX = 8;
const NEIGHBOUR_CHARS_MAX = 60;
/** Any two lines of prose may have one comma each. */
const ROW_CELLS_MIN = 3;

const NUMBER_WORDS = String.raw`(?:[^\p{L}\d]{1,4}(?:number|nummer|numéro|num|no|nr|n|id|code|is|ist|lautet|est)(?!\p{L})){0,3}`;
const PUNCTUATION = String.raw`(?!, )[^\p{L}\d]{0,12}`;
/** The text between a label and its number: the rest of the label's word, "number", punctuation, an item's number. */
const LEAD_IN = new RegExp(String.raw`^\p{L}{0,20}${NUMBER_WORDS}${PUNCTUATION}(?:\d{1,3}[ .])?$`, 'iu');
/** The same for other labels, with a dialling code. */
const OTHER_LEAD_IN = new RegExp(
  String.raw`^\p{L}{0,20}${NUMBER_WORDS}${PUNCTUATION}(?:\+?\d{1,3}[ .-])?$`,
  'iu',
);
/** As in "NHS number (if known): …", "BSN/Geb.datum: …" and "Hosp No/NHS No: R123456/…". */
const FORM_LEAD_IN = new RegExp(
  String.raw`^\p{L}{0,20}${NUMBER_WORDS}\.?(?: ?\([^()\n]{1,40}\)| ?/[\p{L} ./]{1,30}(?=[:\t]))?[:\s]{1,4}(?:[\p{L}\d.-]{1,16} ?/ ?){0,4}$`,
  'iu',
);
/** As in "the card for this order: …". */
const SAME_SENTENCE = /^(?:[ -]?n[or])?\.?[\p{L} '’-]*[,:]? ?$/iu;
/** As in "123456782 (BSN)", "123456782_BSN.pdf" and HL7's "123456782^^^BSN". */
const TRAILING = /^(?: \(|[_^])/;
/** What ends the reach of a label that follows its number: a line, a sentence or another number. */
const INTERRUPTION = /\n|[.!?] |(?<![\d.])\d{3,}(?![\d.])/;
const EXPIRY_DATE = /^[ ,;|\t]{1,3}(?:0[1-9]|1[0-2]) ?\/ ?(?:20)?\d\d(?![\d/])/;
const EXPIRY_DATE_CHARS_MAX = 14;
const LONG_NUMBER = /\d(?:[ .-]?\d){6}|\d,\d{3},\d{3},\d/;
const OTHER_KINDS = ['telephone', 'product', 'other'] as const;

const isDetector = (kind: LabelKind): kind is NumberDetector => kind in DETECTOR_FORMS;

export function labelSequences(): [number[], LabelKind][] {
  const sequences = (kind: LabelKind, labels: readonly string[]): [number[], LabelKind][] =>
    labels.flatMap(spellings).map((symbols) => [symbols, kind]);
  return [
    ...NUMBER_DETECTORS.flatMap((detector) => sequences(detector, DETECTOR_FORMS[detector].labels)),
    ...Object.entries(CONTEXT_LABELS).flatMap(([kind, labels]) => sequences(kind as ContextKind, labels)),
  ];
}

/**
 * The labels of one text. For each window, `add` its labels and those just after it, then call `open`, `moveTo` and
 * `examine` for its numbers from left to right, and `close`. Except in `add`, positions are those in the window.
 */
export class NumberLabels {
  readonly #seenKinds = new Set<LabelKind>();
  #labels: Label[] = [];
  /** The first label that the scan has not yet reached. */
  #nextLabelIndex = 0;
  readonly #lastNamed = new Map<LabelKind, number>();
  /** Where each kind was last found in a list that follows its label, and in a column under it. */
  readonly #lastListed = new Map<LabelKind, number>();
  readonly #lastInColumn = new Map<LabelKind, number>();
  /** By column. */
  readonly #headings = new Map<number, Heading>();
  /** The last heading with each detector's label. */
  readonly #labelledHeadings = new Map<NumberDetector, Cell>();
  #window: Omit<TextWindow, 'codes'> = { text: '', from: 0, to: 0, offset: 0 };
  #line: Line | null = null;

  add(kind: LabelKind, end: number): void {
    this.#labels.push({ kind, end });
    this.#seenKinds.add(kind);
  }

  open(window: TextWindow): void {
    this.#window = window;
    this.#line = null;
  }

  close(): void {
    this.#passLabels(this.#window.to - 1);
    this.#labels = this.#labels.slice(this.#nextLabelIndex);
    this.#nextLabelIndex = 0;
  }

  /** Whether the text so far has a label for the detector at all. */
  hasLabelFor(detector: NumberDetector): boolean {
    return this.#seenKinds.has(detector);
  }

  /** Returns the line at the position. */
  moveTo(position: number): Line {
    this.#passLabels(position);
    if (this.#line === null || position > this.#line.end) this.#line = new Line(this.#window.text, position);
    return this.#line;
  }

  /** Examines a valid number. Its label then stays in force, so that it covers a list of any length. */
  examine(detector: NumberDetector, start: number, end: number, cell: Cell | null): LabelEvidence {
    const isUnderLabel = this.#isUnderLabel(detector, start, cell);
    const own = isUnderLabel ? 'adjacentLabel' : this.#findOwnLabel(detector, start, end, cell);
    const isNamed = own === 'adjacentLabel' || own === 'labelInSentence';
    const other = isNamed
      ? null
      : this.#weighOther(detector, (kind) => this.#isLedBy(kind, start, OTHER_LEAD_IN));
    if (own !== null && other === null) {
      const lastFound = isUnderLabel ? this.#lastInColumn : this.#lastListed;
      lastFound.set(detector, end + this.#window.offset);
    }
    const neighbour = detector === 'payment-card' ? 'cardDetail' : 'neighbour';
    // The heading of an earlier table with other columns must not count against a number.
    const heading = own === null && cell !== null ? this.#headings.get(cell.column) : undefined;
    const headingKinds = heading?.width === cell?.width ? heading?.kinds : undefined;
    return {
      own,
      neighbour: this.#hasNeighbour(detector, start, end) ? neighbour : null,
      other,
      otherHeading: headingKinds ? this.#weighOther(detector, (kind) => headingKinds.has(kind)) : null,
      isLabelledInCell: this.#distance(this.#lastNamed, detector, cell?.start ?? this.#line!.start) < 0,
    };
  }

  /** A number with other text around it has no `cell`. It is in a table only if its line is as wide as the heading. */
  #isUnderLabel(detector: NumberDetector, start: number, cell: Cell | null): boolean {
    const heading = this.#labelledHeadings.get(detector);
    if (heading === undefined) return false;
    if (cell !== null) return this.#getHeading(cell)?.has(detector) ?? false;
    const row = this.#line!.cellAt(start, heading.delimiter);
    return row.width === heading.width && row.column === heading.column && row.width >= ROW_CELLS_MIN;
  }

  #findOwnLabel(detector: NumberDetector, start: number, end: number, cell: Cell | null): Evidence | null {
    if (!this.hasLabelFor(detector)) return null;
    if (this.#isLedBy(detector, start, LEAD_IN) || this.#isLedBy(detector, start, FORM_LEAD_IN))
      return 'adjacentLabel';
    const following = this.#textUpToLabel(detector, end);
    if (following !== null && following.length <= TRAILING_CHARS_MAX && TRAILING.test(following))
      return 'adjacentLabel';
    if (this.#isLedBy(detector, start, SAME_SENTENCE)) return 'labelInSentence';
    // In a row that is not as wide as the heading, the columns may have shifted.
    const mayBeShifted = cell === null || cell.width !== this.#labelledHeadings.get(detector)?.width;
    const isNearby =
      (following !== null && !INTERRUPTION.test(following)) ||
      this.#distance(this.#lastNamed, detector, start) <= NEARBY_CHARS_MAX ||
      this.#distance(this.#lastListed, detector, start) <= NEARBY_CHARS_MAX ||
      (mayBeShifted && this.#distance(this.#lastInColumn, detector, start) <= NEARBY_CHARS_MAX);
    return isNearby ? 'labelNearby' : null;
  }

  #hasNeighbour(detector: NumberDetector, start: number, end: number): boolean {
    const { neighbour } = DETECTOR_FORMS[detector];
    if (neighbour === undefined) return false;
    return (
      this.#distance(this.#lastNamed, neighbour, start) <= NEIGHBOUR_CHARS_MAX ||
      this.#textUpToLabel(neighbour, end) !== null ||
      (neighbour === 'card-detail' &&
        EXPIRY_DATE.test(this.#window.text.slice(end, end + EXPIRY_DATE_CHARS_MAX)))
    );
  }

  #weighOther(detector: NumberDetector, isPresent: (kind: ContextKind) => boolean): Evidence | null {
    if (DETECTOR_FORMS[detector].lookAlikes.some(isPresent)) return 'lookAlikeLabel';
    return OTHER_KINDS.some(isPresent) ? 'otherLabel' : null;
  }

  #distance(positions: ReadonlyMap<LabelKind, number>, kind: LabelKind, position: number): number {
    return position + this.#window.offset - (positions.get(kind) ?? -Infinity);
  }

  #isLedBy(kind: LabelKind, start: number, between: RegExp): boolean {
    const distance = this.#distance(this.#lastNamed, kind, start);
    return distance <= ADJACENT_CHARS_MAX && between.test(this.#window.text.slice(start - distance, start));
  }

  /** The text from a number to the end of a label that follows closely, if there is one. */
  #textUpToLabel(kind: LabelKind, end: number): string | null {
    const { text, offset } = this.#window;
    const last = Math.min(this.#labels.length, this.#nextLabelIndex + FOLLOWING_LABELS_MAX);
    for (let index = this.#nextLabelIndex; index < last; index += 1) {
      const label = this.#labels[index]!;
      if (label.end - offset - end > FOLLOWING_CHARS_MAX) break;
      if (label.kind === kind && label.end - offset > end) return text.slice(end, label.end - offset);
    }
    return null;
  }

  #passLabels(position: number): void {
    const { text, offset, from } = this.#window;
    for (; this.#nextLabelIndex < this.#labels.length; this.#nextLabelIndex += 1) {
      const { kind, end } = this.#labels[this.#nextLabelIndex]!;
      if (end - offset > position) return;
      this.#lastNamed.set(kind, end);
      if (this.#line !== null && end - offset <= this.#line.end) continue;
      this.#line = new Line(text, Math.max(from, end - offset));
      this.#readHeadings(this.#line);
    }
  }

  /**
   * Any row without a long number may be a heading, and adds its detectors' labels to their columns. Only the first row of
   * a table replaces a column's heading, or labels it as something else.
   */
  #readHeadings(line: Line): void {
    const { text, offset } = this.#window;
    const delimiter = DELIMITERS.find((candidate) => line.text.includes(candidate));
    if (delimiter === undefined || LONG_NUMBER.test(line.text)) return;
    if (delimiter === ',' && /, \p{Ll}/u.test(line.text)) return; // Prose.
    const previousLine = text.slice(text.lastIndexOf('\n', line.start - 2) + 1, line.start);
    const isFirstRow = !previousLine.includes(delimiter);
    let previousColumn = -1;
    for (let i = this.#nextLabelIndex; (this.#labels[i]?.end ?? Infinity) - offset <= line.end; i += 1) {
      const { kind, end } = this.#labels[i]!;
      if (!isFirstRow && !isDetector(kind)) continue;
      const cell = line.cellAt(end - offset, delimiter);
      const kinds = isFirstRow && cell.column !== previousColumn ? undefined : this.#getHeading(cell);
      if (kinds === undefined) this.#headings.set(cell.column, { width: cell.width, kinds: new Set([kind]) });
      else kinds.add(kind);
      if (isDetector(kind)) this.#labelledHeadings.set(kind, cell);
      previousColumn = cell.column;
    }
  }

  /** A spreadsheet omits the empty cells at the end of a row, so rows with tabs may have any width. */
  #getHeading({ column, delimiter, width }: Cell): Set<LabelKind> | undefined {
    const heading = this.#headings.get(column);
    return delimiter === '\t' || heading?.width === width ? heading?.kinds : undefined;
  }
}

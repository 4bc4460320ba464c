/** Finds account, card and personal numbers, checks them, and counts those whose evidence reaches the threshold. */
import type { NumberDetector } from './content-query.ts';
import { DETECTOR_FORMS, type DetectorForm, GROUP_SEPARATOR, type NumberChecks } from './detector-forms.ts';
import { type Evidence, THRESHOLD, WEIGHTS, weigh } from './detector-score.ts';
import { type DigitGroup, forEachGroup, toCompact } from './digit-groups.ts';
import type { NumberLabels } from './number-labels.ts';
import { NumberSeries, type ScoredNumber } from './number-series.ts';
import type { Cell, Line } from './table-cells.ts';
import type { Search, TextWindow } from './text-windows.ts';

interface Candidate {
  readonly start: number;
  readonly end: number;
  readonly raw: string;
  /** In upper case, and without separators. */
  readonly compact: string;
  readonly isIrregular: boolean;
}

/** Outside tables, the numbers of a line form this many columns. */
const LINE_COLUMNS_MAX = 16;
/** How much text around a number shows whether it is part of something else, such as a URL. */
const CONTEXT_BEFORE_CHARS = 64;
const CONTEXT_AFTER_CHARS = 10;
/** Enough for the longest prefix or group that can touch a number. */
const ADJACENT_CHARS = 6;
const CARD_DIGITS = 16;
const NINO_CHARS_WITHOUT_SUFFIX = 8;
/** The country code and the check digits. */
const IBAN_HEAD_CHARS = 4;

export function createDetectorSearch(
  detectors: readonly NumberDetector[],
  checks: NumberChecks,
  labels: NumberLabels,
  onFound: (detector: NumberDetector, value: string) => void,
  isFull: (detector: NumberDetector) => boolean,
): Search {
  // The labels are read from left to right, so the numbers that begin with letters come first.
  const searches = detectors
    .toSorted((a, b) => DETECTOR_FORMS[b].letters - DETECTOR_FORMS[a].letters)
    .map((detector) => new NumberSearch(detector, checks, labels, (value) => onFound(detector, value)));
  return (window) => {
    labels.open(window);
    const active = searches.filter(({ detector }) => !isFull(detector));
    for (const search of active) search.beginWindow();
    const byFirstGroup: NumberSearch[][] = [];
    const searchesFor = (length: number): NumberSearch[] => {
      byFirstGroup[length] ??= active.filter((search) => search.mayBeginWith(length));
      return byFirstGroup[length];
    };
    const irregularFrom = Math.min(...active.map((search) => search.irregularDigitsMin));
    forEachGroup(window, (group) => {
      const applicable = group.runDigits >= irregularFrom ? active : searchesFor(group.length);
      for (const search of applicable) search.tryAt(window, group);
    });
    if (window.to < window.text.length) labels.close();
    else for (const search of searches) search.end();
  };
}

/** The search for one kind of number in one text. */
class NumberSearch {
  readonly detector: NumberDetector;
  /** Infinite while irregular spellings are not tried. */
  irregularDigitsMin = Infinity;
  /** Whether the text so far has one of the detector's labels. */
  #isLabelled = false;
  readonly #form: DetectorForm;
  readonly #letters: number;
  /** Bit `n` is set if the first group can have `n` digits. */
  readonly #firstGroups: number;
  readonly #checks: NumberChecks;
  readonly #passesCheck: (value: string) => boolean;
  readonly #labels: NumberLabels;
  readonly #onFound: (value: string) => void;
  /** All candidates in the order of the text, and those of each column. */
  readonly #allCandidates: NumberSeries;
  readonly #columns = new Map<number, NumberSeries>();
  /** Candidates overlap, also across windows. The last groups of a number must not count as another. */
  #lastFoundEnd = 0;
  /** For the same reason, a candidate joins a series only if it begins after the last one that did. */
  #lastInSeriesEnd = 0;
  #line: Line | null = null;
  #indexInLine = 0;

  constructor(
    detector: NumberDetector,
    checks: NumberChecks,
    labels: NumberLabels,
    onFound: (value: string) => void,
  ) {
    this.detector = detector;
    this.#form = DETECTOR_FORMS[detector];
    this.#letters = this.#form.letters;
    this.#firstGroups = this.#form.firstGroups.reduce((bits, length) => bits | (1 << length), 0);
    this.#checks = checks;
    this.#passesCheck = checks.isValid[detector];
    this.#labels = labels;
    this.#onFound = onFound;
    this.#allCandidates = new NumberSeries(onFound);
  }

  beginWindow(): void {
    const { irregular } = this.#form;
    this.#isLabelled = this.#labels.hasLabelFor(this.detector);
    if (this.#isLabelled && irregular) this.irregularDigitsMin = irregular.digitsMin;
  }

  mayBeginWith(groupLength: number): boolean {
    return (this.#firstGroups & (1 << groupLength)) !== 0;
  }

  tryAt(window: TextWindow, group: DigitGroup): void {
    const start = this.#letters === 0 ? group.start : group.lettersEnd - this.#letters;
    if (start < 0 || start + window.offset < this.#lastFoundEnd) return;
    const candidate = this.#readCandidate(window.text, start, group);
    if (candidate !== null) this.#examine(window, candidate);
  }

  end(): void {
    for (const column of this.#columns.values()) column.end();
  }

  #readCandidate(text: string, start: number, group: DigitGroup): Candidate | null {
    const form = this.#form;
    let end = this.mayBeginWith(group.length) ? matchAt(form.candidate, text, start) : null;
    const isIrregular = end === null;
    if (isIrregular && form.irregular && group.runDigits >= this.irregularDigitsMin)
      end = matchAt(form.irregular.pattern, text, start);
    if (end !== null && this.detector === 'iban') end = findIbanEnd(text, start, end, this.#checks);
    if (end === null) return null;
    const raw = text.slice(start, end);
    const isPlain = raw.length === group.length;
    if (!this.#isLabelled && !this.#mayCountWithoutLabel(raw, isPlain)) return null;
    return { start, end, raw, compact: isPlain ? raw : toCompact(raw), isIrregular };
  }

  /** Without a label, a number can reach the threshold only through its spelling or as part of a valid series. */
  #mayCountWithoutLabel(raw: string, isPlain: boolean): boolean {
    const { hasCheckDigit } = this.#form;
    if (hasCheckDigit && isPlain) return true;
    const spelling = this.#findSpelling(raw);
    return spelling === null ? hasCheckDigit && !raw.includes('\t') : weigh(spelling) > 0;
  }

  #examine({ text, offset }: TextWindow, candidate: Candidate): void {
    const { start, end, raw, compact } = candidate;
    const value = this.#toValidValue(raw, compact);
    const isInSeries = this.#form.hasCheckDigit && start + offset >= this.#lastInSeriesEnd;
    if (value === null && !isInSeries) return;

    const line = this.#labels.moveTo(start);
    if (isInSeries) this.#enterLine(line);
    const cell = line.cellAround(start, end);
    const number = value === null ? null : this.#score(text, candidate, value, cell);
    if (number !== null) this.#reportIfCertain(number, isInSeries, end + offset);
    if (isInSeries) this.#addToSeries(candidate, number, cell, offset);
  }

  /** Reports a number at once if it reaches the threshold whatever the verdict on its series. */
  #reportIfCertain(number: ScoredNumber, isInSeries: boolean, end: number): void {
    if (number.withoutSeries >= THRESHOLD) this.#lastFoundEnd = end;
    const lowestScore = isInSeries ? number.inInvalidSeries : number.withoutSeries;
    if (lowestScore >= THRESHOLD) this.#onFound(number.value);
  }

  /** `number` is null for a candidate that failed its checks. */
  #addToSeries(
    { start, end, raw, compact }: Candidate,
    number: ScoredNumber | null,
    cell: Cell | null,
    offset: number,
  ): void {
    this.#lastInSeriesEnd = end + offset;
    const position = start + offset;
    const column = this.#getColumn(cell, compact !== raw);
    if (number === null) {
      column.addInvalid(compact, position);
      this.#allCandidates.addInvalid(compact, position);
      return;
    }
    column.addValid(number, position);
    // This series mixes the columns of a table, so it can only add evidence.
    this.#allCandidates.addValid(
      { value: number.value, inValidSeries: number.inValidSeries, inInvalidSeries: 0, withoutSeries: 0 },
      position,
    );
  }

  #score(text: string, candidate: Candidate, value: string, cell: Cell | null): ScoredNumber {
    const { start, end, raw, compact, isIrregular } = candidate;
    const { validity, length = 0 } = this.#form;
    const labels = this.#labels.examine(this.detector, start, end, cell);
    const before = text.slice(Math.max(0, start - CONTEXT_BEFORE_CHARS), start);
    const embedded = isEmbedded(before, raw, text.slice(end, end + CONTEXT_AFTER_CHARS));
    const score =
      weigh(validity) +
      weigh(isIrregular ? 'irregularGroups' : this.#findSpelling(raw)) +
      weigh(compact.length < length || this.#hasLostCheckDigit(raw) ? 'lostDigits' : null) +
      weigh(labels.own) +
      weigh(labels.neighbour) +
      weigh(labels.other) +
      weigh(embedded ? 'embedded' : null);
    const withoutSeries = score + weigh(labels.other === null ? labels.otherHeading : null);
    // A column of invalid numbers shows only that a label nearby is meant for something else.
    const isInColumn = cell !== null && labels.own === 'labelNearby' && !labels.isLabelledInCell;
    return {
      value,
      withoutSeries,
      inValidSeries: score + WEIGHTS.validSeries,
      inInvalidSeries: withoutSeries + weigh(isInColumn ? 'invalidColumn' : null),
    };
  }

  #findSpelling(raw: string): Evidence | null {
    for (const [pattern, evidence] of this.#form.spellings) if (pattern.test(raw)) return evidence;
    return null;
  }

  #enterLine(line: Line): void {
    if (line === this.#line) {
      this.#indexInLine = Math.min(LINE_COLUMNS_MAX, this.#indexInLine + 1);
      return;
    }
    this.#line = line;
    this.#indexInLine = 1;
  }

  /** Numbers in groups and plain ones are kept apart. Outside a table, the first numbers of all lines form a column. */
  #getColumn(cell: Cell | null, isGrouped: boolean): NumberSeries {
    const index = cell?.column ?? -this.#indexInLine; // Negative, so as not to collide with a table's columns.
    const key = 2 * index + Number(isGrouped);
    let column = this.#columns.get(key);
    if (column === undefined) {
      column = new NumberSeries(this.#onFound);
      this.#columns.set(key, column);
    }
    return column;
  }

  #toValidValue(raw: string, compact: string): string | null {
    const value = compact.padStart(this.#form.length ?? 0, '0');
    // Three more digits after a card number are usually its security code.
    if (
      this.detector === 'payment-card' &&
      /\D\d{3}$/.test(raw) &&
      this.#isValid(value.slice(0, CARD_DIGITS))
    )
      return value.slice(0, CARD_DIGITS);
    if (!this.#isValid(value) && !this.#hasLostCheckDigit(raw)) return null;
    // The last letter of a National Insurance number is optional.
    return this.detector === 'uk-nino' ? value.slice(0, NINO_CHARS_WITHOUT_SUFFIX) : value;
  }

  /** A spreadsheet keeps 15 digits of a number, so it replaces the check digit of a card with a zero. */
  #hasLostCheckDigit(raw: string): boolean {
    if (this.detector !== 'payment-card' || !this.#isLabelled || !/^\d{15}0$/.test(raw)) return false;
    return this.#form.range!.test(raw) && !this.#passesCheck(raw);
  }

  #isValid(value: string): boolean {
    return (this.#form.range?.test(value) ?? true) && this.#passesCheck(value);
  }
}

/** Returns the end of the match of a sticky pattern. */
function matchAt(pattern: RegExp, text: string, start: number): number | null {
  pattern.lastIndex = start;
  return pattern.test(text) ? pattern.lastIndex : null;
}

const ibanTailPatterns = new Map<number, RegExp>();

function findIbanEnd(text: string, start: number, headEnd: number, checks: NumberChecks): number | null {
  const length = checks.ibanLength(text.slice(start, start + 2).toUpperCase());
  if (length === null) return null;
  const rest =
    ibanTailPatterns.get(length) ??
    new RegExp(String.raw`(?:${GROUP_SEPARATOR}?[A-Za-z\d]){${length - IBAN_HEAD_CHARS}}(?!\d)`, 'y');
  ibanTailPatterns.set(length, rest);
  return matchAt(rest, text, headEnd);
}

const ISO_DATE = /^ (?:19|20)\d\d-\d\d-/;
/** As in `1228`, if no further group of four follows. */
const PLAIN_EXPIRY_DATE = /^ (?:0[1-9]|1[0-2])[23]\d(?! \d{4})/;

/** Before a number: a letter, an identifier's prefix, the start of a fraction or date, or a dialling code. */
const ATTACHED_PREFIX = /(?:[A-Za-z]|[A-Za-z\d]-|\d[./]|\+|\+\d{1,3} |\(0\) ?)$/;
/** After a number: more digits, or the rest of an address or of encoded data. */
const ATTACHED_SUFFIX = /^(?:[-.]\d|[@+=])/;
const URL_SEPARATOR_BEFORE = /[/=_-]$/;
const URL_CHARACTER = /[/?&]/;
const SPACED_GROUPS = /\d \d/;
const FIRST_GROUP_OF_FOUR = /^\d{4} /;
const YEAR_BEFORE = /\s(?:19|20)\d\d $/;
/** A group of four digits, or the start of an IBAN. */
const GROUP_BEFORE = /(?:\s\d{4}|[A-Z]{2}\d\d) $/;
const GROUP_AFTER = /^ \d{4}\b/;

/** Whether a number is part of a URL, a fraction, a telephone number or a longer identifier. */
function isEmbedded(before: string, raw: string, after: string): boolean {
  const near = before.slice(-ADJACENT_CHARS);
  if (ATTACHED_PREFIX.test(near) || ATTACHED_SUFFIX.test(after)) return true;
  if (URL_SEPARATOR_BEFORE.test(near) && URL_CHARACTER.test(lastWord(before))) return true;
  return SPACED_GROUPS.test(raw) && hasAdjacentGroup(near, raw, after);
}

const lastWord = (text: string): string =>
  text.slice(Math.max(text.lastIndexOf(' '), text.lastIndexOf('\n')) + 1);

/** Whether the groups continue on either side of a number. A group that is part of a date does not count. */
function hasAdjacentGroup(before: string, raw: string, after: string): boolean {
  const beginsWithFour = FIRST_GROUP_OF_FOUR.test(raw);
  const followsYear = !beginsWithFour && YEAR_BEFORE.test(before);
  const precedesDate = ISO_DATE.test(after) || (beginsWithFour && PLAIN_EXPIRY_DATE.test(after));
  return (GROUP_BEFORE.test(before) && !followsYear) || (GROUP_AFTER.test(after) && !precedesDate);
}

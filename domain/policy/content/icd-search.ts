/** Finds diagnosis codes of ICD-10 and its German and American modifications. Rooms, parts and sections look the same, so context decides. */
import type { Search, TextWindow } from './text-windows.ts';

/** The categories that exist in the WHO's edition, ICD-10-GM or ICD-10-CM. */
const CATEGORY_RANGES = `A00-09 A15-28 A30-44 A46 A48-60 A63-71 A74-75 A77-99 B00-10 B15-27 B30 B33-60 B64-83 B85-92 B94-99
  C00-26 C30-34 C37-41 C43-58 C60-86 C88 C90-97 D00-07 D09-53 D55-78 D80-84 D86 D89-90 E00-16 E20-32 E34-36 E40-46 E50-56
  E58-61 E63-68 E70-80 E83-90 F00-07 F09-25 F28-34 F38-45 F48 F50-55 F59-66 F68-73 F74 F78-84 F88-95 F98-99 G00-14 G20-26
  G30-32 G35-37 G40-41 G43-47 G50-65 G70-73 G80-83 G89-99 H00-06 H10-11 H13 H15-22 H25-28 H30-36 H40 H42-55 H57-62 H65-75
  H80-83 H90-95 I00-02 I05-13 I15-16 I20-28 I30-52 I60-89 I95-99 J00-06 J09-18 J20-22 J30-47 J60-70 J80-82 J84-86 J90-96
  J98-99 K00-14 K20-23 K25-31 K35-38 K40-46 K50-52 K55-68 K70-77 K80-83 K85-87 K90-95 L00-05 L08 L10-14 L20-30 L40-45
  L49-60 L62-68 L70-76 L80-95 L97-99 M00-27 M30-36 M40-43 M45-51 M53-54 M60-63 M65-68 M70-73 M75-77 M79-97 M99 N00-08
  N10-23 N25-37 N39-53 N60-65 N70-77 N80-99 O00-16 O20-26 O28-36 O40-48 O60-77 O80-92 O94-99 P00-05 P07-15 P19-29 P35-39
  P50-61 P70-72 P74-78 P80-81 P83-84 P90-96 Q00-07 Q10-18 Q20-28 Q30-45 Q50-56 Q60-87 Q89-93 Q95-99 R00-07 R09-23 R25-27
  R29-37 R39-65 R68-99 S00-99 T00-71 T73-76 T78-98 U00-14 U50-52 U55 U60-63 U69 U80-85 U99 V00-06 V09-99 W00-46 W49-62
  W64-70 W73-81 W83-94 W99 X00-06 X08-54 X57-99 Y00-38 Y40-66 Y69-93 Y95-99 Z00-05 Z08-99`;
/** ICD-10-CM also has categories that end in a letter. */
const LETTER_CATEGORIES = 'C4A C7A C7B D3A I1A I5A J4A M1A O9A Z3A';

const CATEGORIES: ReadonlySet<string> = new Set([
  ...CATEGORY_RANGES.split(/\s+/).flatMap((range) => {
    const [first = 0, last = first] = range.slice(1).split('-').map(Number);
    return Array.from({ length: last - first + 1 }, (_, n) => range[0] + String(first + n).padStart(2, '0'));
  }),
  ...LETTER_CATEGORIES.split(' '),
]);

/** A category, then a subcategory with or without its dot. The letters may also be the German suffixes. */
const CODE =
  /([A-Z] ?\d[\dAB]|[a-z]\d\d(?=\.\d))(?<![\p{L}\d_#@=&%\\]\1)(?:(\.)(\d[\dA-Z]{0,4}|X[\dX][\dX][ADS]|A\d?|-)|(\d[\dX]{0,2}[\dA-Z]?|[GVZA]))?(?![\p{L}\d_@%=]|[.:]\d|\.[a-z]{2,4}\b)/gu;
/** `DX` also names processors and lenses, so it needs a colon, the end of a cell, or a code. */
const LABEL =
  /icd(?<![a-z]icd)(?=[\s\d.:,;|"'()_-]|code|$)|cim[ -]?10|diagnos(?!tics|tik)|(?:dx|diag)(?<=[\s,;|"(_](?:dx|diag))(?=[._ ]?\d?(?:[:\t\n,;|"]|code| ?[a-z]\d\d))/gi;
/** The neighbours of a code without a dot. Encoded data is full of look-alikes between other punctuation. */
const DELIMITED = /^[\s([,;:|"'^>/].*[\s)\],;:|"'^<.†*!+/]$/;
/** German invoices and letters add the certainty (G for confirmed) and the side to a code. */
const CONFIRMED = /^[A-Z]\d\d\.(?:\d\d?|-)[†*!+]? ?(?:[RLB] ?)?G(?: ?[RLB])?(?![\p{L}\d-]|\.\S)/u;
/** What directly precedes another kind of code. */
const OTHER_LABEL =
  /(?:\b(?:rooms?|hall|gate|stand|booth|suite|building|sections?|clause|annex|appendix|table|figure|fig|item|parts?|model|type|version|release|rev|build|firmware|cells?|error|fault|vitamine?|vit|form|rule|standard|abschnitt|kapitel|anlage|anhang|tabelle|abb|pos|teil|modell|typ|zelle|halle|gebäude|kamer|zaal|versie|salle|din|iso|ansi|astm)|raum|zimmer|saal|fehler(?:code)?|artikel)(?:[ .-]{1,2}(?:no|nr|number|nummer|code))?[ .:#(]{0,3}$/i;
/** Words and endings that are common in the titles of the classification. */
const DISEASE =
  /itis\b|itide|osis\b|(?:thr|ler|ten|chr|ibr|sych|eur|rrh|omb|por|oli|yk)ose\b|[aä]e?mi[ae]\b|[ck]ar[cz]ino|neoplas|neubildung|s[yi]ndro+m|disorder|disease|(?:angst|anpassungs|belastungs|persönlichkeits|schlaf|ess|panik|e )störung|stoornis|krankheit|erkrankung|ziekte|maladie|depressi[ev]|diabet|hyperten|hyperton|insuffi[zs]i|fra[ck]tur|infe[ck]ti|infar[ck]t|asthma|schizo|pneumon|demen[tz]|epilep|migr[aä]i?ne|pathie|opathy|algi[ae]\b|schmerz|\bpain\b|cancer|tumou?r|adipositas|obesity|anxiety/i;

/** From a label or a code to a category: a colon and a title, or only words that connect them. */
const LEAD_IN =
  /^[^\n:]{0,20}:.*$|^\p{L}*(?:[^\p{L}]|\b(?:is|ist|of|and|und|en|et|or|oder|codes?|gm|cm|who|nach|lautet)\b)*$/iu;
/** A category that begins a line or a cell, or stands in brackets. */
const SET_OFF = /(?:[\n\t(:[]|\n[-*•]) ?$/;
const TRAILING_LABEL = /^[^\n\d]{0,24}\b(?:ICD|CIM)[ -]?10/;
/** Versions, rooms on the lower floors and appendices, which also stand in parentheses. */
const COMMON_NUMBERING = /^(?:[ABR]|.0|.{3}\.\d{3})/;

const LABEL_CHARS_MAX = 300;
/** For a category alone, such as `I10`, which is also a common form of other codes. */
const CLOSE_LABEL_CHARS_MAX = 60;
const TITLE_CHARS_MAX = 60;
const HEADING_CHARS_MAX = 30;
const HEADING_ROW_CHARS_MAX = 1_000;
const CODE_CHARS_MAX = 12;
const DELIMITERS = ['\t', ';', '|', ','];

/** The columns whose headings are labels. */
interface Table {
  readonly delimiter: string;
  readonly columns: Set<number>;
}

export function createIcdSearch(onFound: (code: string) => void): Search {
  const labels = new DiagnosisLabels();
  return (window) => {
    const { text, from, to } = window;
    CODE.lastIndex = from;
    const first = CODE.exec(text);
    if (first === null && to === text.length) return;
    labels.open(window);
    for (let match = first; match !== null && match.index < to; match = CODE.exec(text)) {
      const [written, rawCategory = '', dot, subcategory = '', undotted = ''] = match;
      const category = rawCategory.replace(' ', '').toUpperCase();
      if (!CATEGORIES.has(category)) continue;
      const start = match.index;
      const end = start + written.length;
      labels.advanceTo(start);
      const isDotted = dot !== undefined;
      if (!isDotted && !DELIMITED.test(text.slice(start - 1, end + 1))) continue;
      const isUsual = written.startsWith(category); // In upper case, and without a space.
      const needsExplicitLabel = /^\d/.test(undotted) || !(isUsual || isDotted);
      const isDiagnosis =
        labels.covers(start, isDotted, needsExplicitLabel) ||
        (isUsual && TRAILING_LABEL.test(text.slice(end, end + TITLE_CHARS_MAX))) ||
        (isUsual && isDotted && isSelfEvident(text, start, end));
      if (!isDiagnosis || OTHER_LABEL.test(text.slice(Math.max(0, start - 24), start))) continue;
      labels.markListed(start, end);
      onFound(category + (subcategory + undotted).replace(/-|[A-Z]+$/g, ''));
    }
    labels.advanceTo(to);
  };
}

/** Whether a code with a dot needs no label: it has the German suffix, follows a word in parentheses, or is beside a disease. */
function isSelfEvident(text: string, start: number, end: number): boolean {
  if (CONFIRMED.test(text.slice(start, end + 8))) return true;
  const before = text.slice(Math.max(0, start - TITLE_CHARS_MAX), start);
  const after = text.slice(end, end + TITLE_CHARS_MAX).split('\n', 1)[0]!;
  // V to Y are external causes, which never stand alone, while `V10.2` is a common version number.
  if (/[V-Y]/.test(text[start]!)) return false;
  const isInParentheses = /\p{L}{4} [([]$/u.test(before) && /^[†*!+]?(?: ?[GVZARLB]){0,2}[)\]]/.test(after);
  if (isInParentheses && !COMMON_NUMBERING.test(text.slice(start, end))) return true;
  return DISEASE.test(`${before.slice(before.lastIndexOf('\n') + 1)} ${after}`);
}

/** The labels of one text. For each window, call `open`, and then `advanceTo` from left to right. */
class DiagnosisLabels {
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
  covers(start: number, isDotted: boolean, needsExplicit: boolean): boolean {
    if (this.#isInColumn(start)) return true;
    if (needsExplicit && !this.#isExplicit) return false;
    const { text, offset } = this.#window;
    const distance = offset + start - Math.max(this.#labelEnd, this.#listEnd);
    if (distance > LABEL_CHARS_MAX) return false;
    if (isDotted) return true;
    const between = text.slice(Math.max(0, start - distance), start);
    if (/\p{L}{4}[.!?]\s/u.test(between)) return false;
    return (distance <= CLOSE_LABEL_CHARS_MAX && LEAD_IN.test(between)) || SET_OFF.test(between.slice(-4));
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
